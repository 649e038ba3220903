namespace ShardedKv.Simulation.Scenarios;

/// <summary>The clients of a world that runs the mixed workload.</summary>
/// <param name="Requests">Of each client in a round.</param>
/// <param name="Pace">About how long one log entry takes. Short deadlines and times to live are scaled to it.</param>
internal sealed record MixedProfile(int Clients, int Requests, TimeSpan ThinkMax, TimeSpan Pace, int LargePercent)
{
    /// <summary>The cluster starts at the previous level and is raised then. Null: it starts at the newest.</summary>
    public TimeSpan? RaiseAt { get; init; }

    /// <summary>Nothing fails, so every request with a normal deadline must get a definite answer.</summary>
    public bool IsCalm { get; init; }

    /// <summary>Whether a <see cref="Simulation.Clients.TellingClient"/> runs beside the workload.</summary>
    public bool HasTeller { get; init; }

    /// <summary>The world is made for its collection, so it runs for its whole duration.</summary>
    public bool IsForCollections { get; init; }

    /// <summary>The world runs persistent actors for its whole duration, and no rounds.</summary>
    public bool IsForEntities { get; init; }

    /// <summary>Whether the idle cluster is watched at the end, which takes longer than the workload.</summary>
    public bool ChecksRest { get; init; }
}
