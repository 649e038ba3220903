using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>What a life is made of, and what its parts share.</summary>
internal sealed class LifeParts
{
    private readonly LifeOptions _configured;
    private long _room;

    public LifeParts(Replica replica, ReplicaOptions replicaOptions, RecoveredState recovered, JournalExtent extent, LifeOptions options)
    {
        options.Check();
        Replica = replica;
        Options = _configured = options;
        Self = replicaOptions.Self;
        Follow(recovered.Entries);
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

    public LifeOptions Options { get; private set; }

    public EffectQueue Effects { get; } = new();

    /// <summary>As it was last journalled.</summary>
    public HardState HardState { get; set; }

    public KnownLeader Leader { get; }

    public JournalWrites Journal { get; }

    public LogSizes Log { get; }

    public StoreProgress Store { get; }

    /// <summary>The group's time.</summary>
    public LogClock Clock { get; } = new() { Runs = false };

    public Proposals Proposals { get; }

    public Reads Reads { get; }

    public PendingMemberships Memberships { get; }

    public PendingTransfer Transfer { get; }

    public HungJournal Hung { get; }

    public LeaderDisk Disk { get; }

    public SnapshotOffers Offers { get; }

    public SnapshotInstall Install { get; }

    /// <summary>Others need what lies after each of these in the log.</summary>
    public ImmutableArray<LogIndex> LogHeldFrom { get; set; } = [];

    public void TimeIs(MonotonicTime now)
    {
        Clock.TimeIs(now);
        Reads.Tick(now);
        Journal.TimeIs(now);
    }

    /// <returns>True: the limits are lower than before.</returns>
    public bool RoomIs(long bytes)
    {
        // The room changes a little with every entry of every group.
        if (Math.Abs(bytes - _room) <= _room / 8)
        {
            return false;
        }

        var isLess = bytes < _room;
        (_room, Options) = (bytes, LogRoom.Fit(_configured, bytes));
        Proposals.LimitBy(Options);
        return isLess;
    }

    /// <summary>These are the log's newest entries.</summary>
    public void Follow(IReadOnlyList<Entry> entries)
    {
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            if (entries[i].Kind == EntryKind.Normal && EntryBatchCodec.LogTimeOf(entries[i].Payload) is { } time)
            {
                Clock.Logged(time);
                return;
            }
        }
    }

    /// <summary>Role, term or leader may have changed.</summary>
    public void NoticeLeadership()
    {
        var status = Replica.Status;
        Transfer.Notice(status);
        if (!Leader.Changes(status))
        {
            return;
        }

        Clock.Runs = status.Leader is not null;
        if (!Leader.LeadsItself)
        {
            Proposals.Deposed(Leader.Hint);
        }

        Effects.Emit(new LeadershipChanged(status));
    }

    /// <param name="isAtRest">The group sleeps.</param>
    public void CompactWhenDue(bool isAtRest = false)
    {
        var limits = isAtRest && Options.Compaction is { } awake ? Compaction.AtRest(awake) : Options.Compaction;
        if (limits is not null
            && Compaction.Due(limits, Log, Store.Durable, HeldFrom, Replica.Status.Followers) is { } start)
        {
            Replica.Compact(start);
        }
    }

    private ImmutableArray<LogIndex> HeldFrom => Offers.HeldFrom is { } snapshot ? LogHeldFrom.Add(snapshot) : LogHeldFrom;

    /// <summary>Too much is out already for what this message would add.</summary>
    public bool IsOverfull(Message message) =>
        Journal.Count >= Options.JournalWritesMax
        || (message is AppendEntries { Entries.IsEmpty: false } && Log.Between(Store.Applied, Store.HandedOut) > Options.ApplyingBytesMax);

    /// <summary>Whoever waits hears that this life will not answer.</summary>
    public void End(string reason)
    {
        Proposals.End();
        Reads.End();
        Memberships.End();
        Transfer.End();
        Effects.Emit(new Stop(reason));
    }
}
