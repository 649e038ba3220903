using System.Collections.Immutable;
using ShardedKv.Engine.Groups;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Drivers;

/// <summary>Holds the components and the shared state of one <see cref="RaftDriver"/>, and the operations that involve
/// several of them.</summary>
internal sealed class ReplicaComponents
{
    private readonly DriverOptions _configured;
    private long _memoryBudget;

    public ReplicaComponents(
        Replica replica, ReplicaOptions replicaOptions, RecoveredState recovered, JournalExtent extent,
        DriverOptions options)
    {
        options.Check();
        Replica = replica;
        Options = _configured = options;
        Self = replicaOptions.Self;
        SetClockFromEntries(recovered.Entries);
        HardState = recovered.HardState;
        Leader = new KnownLeader(Self, recovered.HardState.Term);
        Journal = new JournalWrites(extent, Effects);
        Log = new LogSizes(recovered.LogStart.Index, recovered.Entries);
        Store = new StoreProgress(recovered.Applied);
        Proposals = new Proposals(replica, options, Clock, Effects);
        Reads = new Reads(replica, options, Effects);
        Memberships = new PendingMemberships(Effects);
        Transfer = new PendingTransfer(2 * replicaOptions.ElectionTicksMax, Effects);
        Hung = new HungJournal(replica, replicaOptions.ElectionTicksMax);
        Disk = new LeaderDisk(replica, replicaOptions);
        Offers = new SnapshotOffers(replica, Effects);
        Install = new SnapshotInstall(replica, Effects);
    }

    public Replica Replica { get; }

    public ReplicaId Self { get; }

    public DriverOptions Options { get; private set; }

    public EffectQueue Effects { get; } = new();

    /// <summary>The hard state that was last passed to the journal. The write may still be in flight.</summary>
    public HardState HardState { get; set; }

    public KnownLeader Leader { get; }

    public JournalWrites Journal { get; }

    public LogSizes Log { get; }

    public StoreProgress Store { get; }

    /// <summary>The clock for the group's log time.</summary>
    public LogClock Clock { get; } = new() { IsRunning = false };

    public Proposals Proposals { get; }

    public Reads Reads { get; }

    public PendingMemberships Memberships { get; }

    public PendingTransfer Transfer { get; }

    public HungJournal Hung { get; }

    public LeaderDisk Disk { get; }

    public SnapshotOffers Offers { get; }

    public SnapshotInstall Install { get; }

    /// <summary>Indexes after which shard copies still need the log, so that compaction should keep it.</summary>
    public ImmutableArray<LogIndex> LogHeldFrom { get; set; } = [];

    public void SetTime(MonotonicTime now)
    {
        Clock.AdvanceTo(now);
        Reads.Tick(now);
        Journal.SetTime(now);
    }

    /// <summary>Fits the limits to the bytes of memory that the node grants to this log.</summary>
    /// <returns>True if the limits were fitted to less memory than before.</returns>
    public bool SetMemoryBudget(long bytes)
    {
        // Ignore small changes, because the available memory varies with every entry of every group.
        if (Math.Abs(bytes - _memoryBudget) <= _memoryBudget / 8)
        {
            return false;
        }

        var isLess = bytes < _memoryBudget;
        (_memoryBudget, Options) = (bytes, LogMemoryLimits.Fit(_configured, bytes));
        Proposals.LimitBy(Options);
        return isLess;
    }

    /// <summary>Sets the log clock from the last of these entries that carries a log time. They must be the newest
    /// entries of the log.</summary>
    public void SetClockFromEntries(IReadOnlyList<Entry> entries)
    {
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            if (entries[i].Kind == EntryKind.Normal && EntryBatchCodec.LogTimeOf(entries[i].Payload) is { } time)
            {
                Clock.SetFromEntry(time);
                return;
            }
        }
    }

    /// <summary>Call when the role, term or leader may have changed. It resolves a pending leadership transfer. After a
    /// change it also refuses buffered proposals unless this replica leads, and emits
    /// <see cref="LeadershipChanged"/>.</summary>
    public void NoticeLeadership()
    {
        var status = Replica.Status;
        Transfer.CheckOutcome(status);
        if (!Leader.Update(status))
        {
            return;
        }

        Clock.IsRunning = status.Leader is not null;
        if (!Leader.IsLeader)
        {
            Proposals.Deposed(Leader.Hint);
        }

        Effects.Emit(new LeadershipChanged(status));
    }

    /// <param name="isAtRest">Whether the group is asleep, in which case it keeps less of its log.</param>
    public void CompactWhenDue(bool isAtRest = false)
    {
        var limits = isAtRest && Options.Compaction is { } awake
            ? Compaction.LimitsWhileAsleep(awake)
            : Options.Compaction;
        if (limits is not null
            && Compaction.NextLogStart(limits, Log, Store.Durable, HeldFrom, Replica.Status.Followers) is { } start)
        {
            Replica.Compact(start);
        }
    }

    private ImmutableArray<LogIndex> HeldFrom =>
        Offers.HeldFrom is { } snapshot ? LogHeldFrom.Add(snapshot) : LogHeldFrom;

    /// <summary>Whether the message must be dropped, because too many journal writes or unapplied bytes are
    /// outstanding.</summary>
    public bool IsOverfull(Message message) =>
        Journal.Count >= Options.JournalWritesMax
        || (message is AppendEntries { Entries.IsEmpty: false }
            && Log.Between(Store.Applied, Store.HandedOut) > Options.ApplyingBytesMax);

    /// <summary>Gives every pending proposal, read, membership change and transfer its final answer, and then emits
    /// <see cref="Stop"/>.</summary>
    public void End(string reason)
    {
        Proposals.End();
        Reads.End();
        Memberships.End();
        Transfer.End();
        Effects.Emit(new Stop(reason));
    }
}
