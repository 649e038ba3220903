namespace ShardedKv.Node.Door;

/// <summary>A door that knows when its process needs a restart. Any other door is live as long as it answers.</summary>
internal interface IReportsLiveness
{
    /// <summary>Why only a restart can help; null: nothing calls for one. Never waits.</summary>
    string? RestartReason { get; }
}
