using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Limits the queues, entries and log of a <see cref="RaftDriver"/>.</summary>
internal sealed record DriverOptions
{
    /// <summary>The maximum number of proposals that are submitted but not yet applied. Further ones are refused as
    /// busy.</summary>
    public int ProposalsMax { get; init; } = 16_384;

    /// <summary>The maximum bytes of proposals that are submitted but not yet applied. Further ones are refused as
    /// busy. A single proposal is always accepted.</summary>
    public long ProposalBytesMax { get; init; } = 64L << 20;

    /// <summary>The maximum bytes of commands in one entry. A larger command gets an entry of its own.</summary>
    public int EntryBytesMax { get; init; } = 512 << 10;

    /// <summary>The maximum number of commands in one entry.</summary>
    public int EntryCommandsMax { get; init; } = 4096;

    /// <summary>The maximum number of commands in one entry that can each load a whole value. An entry is applied all
    /// at once, in memory.</summary>
    internal int EntryReadingCommandsMax { get; init; } = int.MaxValue;

    /// <summary>Whether a few commands wait to be batched with more while a larger number is being committed; see
    /// <see cref="Proposals"/>.</summary>
    internal bool GathersCommands { get; init; }

    /// <summary>The maximum number of reads that wait for an answer. Further ones are refused as busy.</summary>
    public int ReadsMax { get; init; } = 65_536;

    /// <summary>The maximum number of journal writes in flight. At this limit, messages from other replicas are
    /// dropped, and their senders retry.</summary>
    public int JournalWritesMax { get; init; } = 4096;

    /// <summary>The maximum payload bytes of entries that were handed out to be applied but are not applied yet. Beyond
    /// it, appends from the leader are dropped, and the leader sends them again.</summary>
    public long ApplyingBytesMax { get; init; } = 256L << 20;

    /// <summary>The limits for log compaction. If null, the log is never compacted, and grows without bound in memory
    /// and on disk.</summary>
    public CompactionOptions? Compaction { get; init; } = new();

    internal void Check()
    {
        Positive(ProposalsMax, nameof(ProposalsMax));
        Positive(ProposalBytesMax, nameof(ProposalBytesMax));
        Positive(EntryBytesMax, nameof(EntryBytesMax));
        Positive(EntryCommandsMax, nameof(EntryCommandsMax));
        Positive(ReadsMax, nameof(ReadsMax));
        Positive(JournalWritesMax, nameof(JournalWritesMax));
        Positive(ApplyingBytesMax, nameof(ApplyingBytesMax));
        Compaction?.Check();
    }

    internal static void Positive(long value, string name) => Invariant.Holds(value > 0, $"{name} is positive");
}
