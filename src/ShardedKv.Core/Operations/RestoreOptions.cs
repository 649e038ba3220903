using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Operations;

/// <summary>What to restore or verify. The default is all of the newest restore point in the node's own target.
/// </summary>
public sealed record RestoreOptions
{
    public BackupLocation From { get; init; } = new();

    /// <summary>The id of a restore point, or a time like <c>2027-01-31T14:05</c> for the last point until then. A time
    /// is in UTC unless it has an offset. Null means the newest point.</summary>
    public string? At { get; init; }

    /// <summary>Restores only the keys with this prefix.</summary>
    public Key? Prefix { get; init; }

    /// <summary>Restores only these shards of the running cluster.</summary>
    public IReadOnlyCollection<ShardId>? Shards { get; init; }

    /// <summary>Allows a cluster that has been written to. Keys in the backup get the backup's values and revisions,
    /// and other keys stay.</summary>
    public bool Overwrite { get; init; }

    /// <summary>Leaves out the backup's damaged shards instead of failing.</summary>
    public bool SkipDamaged { get; init; }

    /// <summary>Also restores the users, roles and tokens, and ends all sessions. Credentials that were revoked after
    /// the backup are valid again. Replacing a user or role that the cluster has needs <see cref="Overwrite"/>.
    /// </summary>
    public bool Users { get; init; }

    /// <summary>Pauses the backup's queues of reminders, and its projections with effects outside the store, so that a
    /// copy sends nothing. Each stays paused until it is resumed.</summary>
    public bool Paused { get; init; }
}
