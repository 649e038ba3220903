using System.Collections.Immutable;
using ShardedKv.Engine.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Batches submitted commands into log entries, and tells their proposers when a command is refused or
/// lost.</summary>
internal sealed class Proposals(Replica replica, DriverOptions options, LogClock clock, EffectQueue effects)
{
    /// <summary>From this size on, the fixed costs of an entry are negligible.</summary>
    private const int WorthAnEntryBytes = 64 * 1024;

    private readonly PendingProposals pending = new(options);
    private bool isOverdue;

    public long BufferedBytes => pending.BufferedBytes;

    /// <summary>While this is true, commands stay in the buffer and no entry is proposed.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Each entry costs every replica a sync, two messages and a write to its store, however little is in it.
    /// So a few commands do not follow many that are not committed yet. They wait until they are as many, until those
    /// are committed, or until the next tick. A write that finds the group nearly idle never waits.</summary>
    private bool WaitsForLargerBatch => options.GathersCommands && !isOverdue
        && pending.BufferedCount < pending.UncommittedCount && pending.BufferedBytes < WorthAnEntryBytes;

    public void Tick() => isOverdue = pending.AnyBuffered;

    public void LimitBy(DriverOptions limits) => pending.Options = limits;

    public void Submit(ProposalTag tag, ReadOnlyMemory<byte> command, bool isOwn)
    {
        if (!pending.TryAdd(tag, command, isOwn))
        {
            effects.Refuse([tag], RefusalKind.Busy, null);
        }
    }

    /// <summary>Proposes one entry with buffered commands. This is group commit without a timer: the caller calls it
    /// only when no journal write is in flight, so commands that arrive during a write share the next entry. Nothing is
    /// proposed before the first tick, because the log time is unknown until then.</summary>
    /// <returns>False if there is nothing to propose, or if the commands must wait.</returns>
    public bool TryPropose()
    {
        if (IsHeld || !pending.AnyBuffered || WaitsForLargerBatch || clock.Now is not { } logTime)
        {
            return false;
        }

        var commands = pending.NextEntry();
        switch (replica.Propose(EntryKind.Normal, EntryBatchCodec.Encode(logTime, commands)))
        {
            case ProposeResult.Accepted accepted:
                pending.MoveToLog(accepted.Position, commands.Count);
                isOverdue &= pending.AnyBuffered;
                return true;
            case ProposeResult.Busy:
                return false;
            default:
                throw new InvariantException("proposals are buffered by a leader only");
        }
    }

    public ImmutableArray<ProposalTag> At(LogPosition position) => pending.At(position);

    public ImmutableArray<ProposalTag> TakeCommitted(LogPosition position) => pending.TakeCommitted(position);

    public void AppliedUpTo(LogIndex index) => pending.AppliedUpTo(index);

    public void Overwritten(ImmutableArray<Entry> written, ReplicaId? hint) =>
        effects.Refuse(pending.TakeOverwritten(written), RefusalKind.LeadershipLost, hint);

    public void RefuseBuffered() => effects.Refuse(pending.TakeBuffered(), RefusalKind.Busy, null);

    public void Deposed(ReplicaId? hint) => effects.Refuse(pending.TakeBuffered(), RefusalKind.NotLeader, hint);

    /// <summary>Refuses the proposals up to <paramref name="last"/> after a snapshot has replaced their entries. This
    /// replica cannot tell whether they were committed, so their outcome is reported as unknown.</summary>
    public void RefuseReplacedBySnapshot(LogIndex last, ReplicaId? hint) =>
        effects.Refuse(pending.TakeInLog(last), RefusalKind.LeadershipLost, hint);

    public void End()
    {
        effects.Refuse(pending.TakeInLog(new LogIndex(long.MaxValue)), RefusalKind.LeadershipLost, null);
        effects.Refuse(pending.TakeBuffered(), RefusalKind.NotLeader, null);
    }
}
