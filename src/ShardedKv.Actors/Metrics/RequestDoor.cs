namespace ShardedKv.Actors.Regions;

/// <summary>How a request reached its node. Request metrics use this as a label.</summary>
public enum RequestDoor
{
    /// <summary>Through the region actor or the task-based API.</summary>
    Actor,

    /// <summary>Through the HTTP API.</summary>
    Http,
}
