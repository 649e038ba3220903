using Akka.Persistence.Query;

namespace ShardedKv.Persistence;

/// <summary>The plugins of one database, as the source or the target of a <see cref="JournalCopy"/>.</summary>
/// <param name="Journal">The journal's plugin ID, such as <c>akka.persistence.journal.sql</c>.</param>
/// <param name="SnapshotStore">The snapshot store's plugin ID, or null to copy no snapshots.</param>
/// <param name="ReadJournal">It must offer <c>CurrentPersistenceIds</c> and <c>CurrentEventsByPersistenceId</c>.</param>
public sealed record PersistencePlugins(string Journal, string? SnapshotStore, IReadJournal ReadJournal);

/// <summary>The options of a <see cref="JournalCopy"/>.</summary>
public sealed record JournalCopyOptions
{
    /// <summary>
    /// Persistence IDs to copy although the source's <c>CurrentPersistenceIds</c> does not list them. Some plugins leave
    /// out those that have only snapshots, or whose events have all been deleted.
    /// </summary>
    public IEnumerable<string> MorePersistenceIds { get; init; } = [];

    /// <summary>Gives an event's tags, for a source whose envelopes do not have them. Null uses the envelope's.</summary>
    public Func<EventEnvelope, IEnumerable<string>>? TagsOf { get; init; }

    /// <summary>Is told of the totals so far, many times a second.</summary>
    public IProgress<JournalCopyReport>? Progress { get; init; }

    /// <summary>How long to wait for one answer of a plugin. The default is five minutes.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>What a <see cref="JournalCopy"/> has done.</summary>
public sealed record JournalCopyReport
{
    /// <summary>The events that this run has written.</summary>
    public long CopiedEvents { get; init; }

    /// <summary>The snapshots that this run has written.</summary>
    public long CopiedSnapshots { get; init; }

    /// <summary>The persistence IDs whose events and snapshots were read back from the target and found equal.</summary>
    public long VerifiedIds { get; init; }

    /// <summary>The events of those IDs, including the ones that an earlier run has written.</summary>
    public long VerifiedEvents { get; init; }

    /// <summary>The tags of those events. If it is 0 unexpectedly, set <see cref="JournalCopyOptions.TagsOf"/>.</summary>
    public long VerifiedTags { get; init; }

    /// <summary>The snapshots of those IDs.</summary>
    public long VerifiedSnapshots { get; init; }
}
