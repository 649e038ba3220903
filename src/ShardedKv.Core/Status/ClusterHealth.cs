namespace ShardedKv.Actors.Status;

/// <summary>The verdict on a cluster's health, and the findings that it rests on.</summary>
public sealed class ClusterHealth
{
    /// <summary>
    /// <c>unavailable</c> or <c>degraded</c> if the worst finding has that severity, and otherwise <c>healthy</c>.
    /// </summary>
    public required string Verdict { get; init; }

    /// <summary>Says how many shards are served and how many nodes are ready.</summary>
    public required string Summary { get; init; }

    /// <summary>What an operator should know. Causes come before their effects, and warnings and notes come last.
    /// </summary>
    public required IReadOnlyList<HealthFinding> Findings { get; init; }
}

/// <summary>One thing that is wrong with a cluster, or worth knowing.</summary>
public sealed class HealthFinding
{
    /// <summary>The kind of finding, such as <c>disk-full</c>. Codes never change, and later versions add more.
    /// </summary>
    public required string Code { get; init; }

    /// <summary>
    /// <c>unavailable</c> if some keys are not served, <c>degraded</c> if all are but something is missing,
    /// <c>warning</c> if something will go wrong unless somebody acts, or <c>note</c>.
    /// </summary>
    public required string Severity { get; init; }

    /// <summary>What was found, in words for people, which may change.</summary>
    public required string Text { get; init; }

    /// <summary>What to do about it, in whole sentences.</summary>
    public required string Remedy { get; init; }

    /// <summary>Returns the text and the remedy in one line.</summary>
    public override string ToString() => $"{Text.TrimEnd('.')}. {Remedy}";
}
