namespace ShardedKv.Core.Operations;

/// <summary>A restore point or a single backup, as its manifest describes it.</summary>
public sealed record BackupInfo
{
    /// <summary>For a restore point, this is what <see cref="RestoreOptions.At"/> takes.</summary>
    public required string Id { get; init; }

    /// <summary>When it was taken, by the clock of the machine that took it.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>The cluster that it is a backup of.</summary>
    public required Guid Cluster { get; init; }

    /// <summary>The number of its keys. Null if it has a <see cref="Fault"/>.</summary>
    /// <remarks>A large value is one key, and so is each row of a journal. For a backup that an earlier version made,
    /// the parts of large values are counted too.</remarks>
    public long? Keys { get; init; }

    /// <summary>The bytes that it has added to its target. Null if it has a <see cref="Fault"/>.</summary>
    public long? NewBytes { get; init; }

    /// <summary>Whether the users, roles and tokens were saved in it. False if it has a <see cref="Fault"/>.</summary>
    public bool HasUsers { get; init; }

    /// <summary>The node that took a restore point, with its machine and data directory. Null if that is not known.
    /// </summary>
    public string? TakenBy { get; init; }

    /// <summary>What the maker of a new backup should know, such as that it is not encrypted although the cluster has a
    /// key. Null if there is nothing to say.</summary>
    public string? Warning { get; init; }

    /// <summary>What is known to be wrong with it, such as <c>is damaged</c>. Null if nothing is.</summary>
    public string? Fault { get; init; }
}
