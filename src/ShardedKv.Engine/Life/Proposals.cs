using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Core.Life;

/// <summary>Brings commands into the replica's log and their origins to what becomes of them.</summary>
internal sealed class Proposals(Replica replica, LifeOptions options, LogClock clock, EffectQueue effects)
{
    private readonly PendingProposals pending = new(options);

    public long BufferedBytes => pending.BufferedBytes;

    /// <summary>Commands stay in the buffer.</summary>
    public bool IsHeld { get; set; }

    public void LimitBy(LifeOptions limits) => pending.Options = limits;

    public void Submit(ProposalTag tag, ReadOnlyMemory<byte> command)
    {
        if (!pending.TryAdd(tag, command))
        {
            effects.Refuse([tag], RefusalKind.Busy, null);
        }
    }

    /// <summary>Group commit without a timer: what arrives during a write joins the next entry, so this is asked when none is out. What
    /// arrives before the first tick waits for it: until then the group's log time is not known here.</summary>
    /// <returns>False when there is nothing to propose, or not now.</returns>
    public bool TryPropose()
    {
        if (IsHeld || !pending.AnyBuffered || clock.Now is not { } logTime)
        {
            return false;
        }

        var commands = pending.NextEntry();
        switch (replica.Propose(EntryKind.Normal, EntryBatchCodec.Encode(logTime, commands)))
        {
            case ProposeResult.Accepted accepted:
                pending.MoveToLog(accepted.Position, commands.Count);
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

    public void Deposed(ReplicaId? hint) => effects.Refuse(pending.TakeBuffered(), RefusalKind.NotLeader, hint);

    /// <summary>What lay in the log up to there is not seen here; committed or not, its fate is open to the caller.</summary>
    public void Passed(LogIndex last, ReplicaId? hint) => effects.Refuse(pending.TakeInLog(last), RefusalKind.LeadershipLost, hint);

    public void End()
    {
        effects.Refuse(pending.TakeInLog(new LogIndex(long.MaxValue)), RefusalKind.LeadershipLost, null);
        effects.Refuse(pending.TakeBuffered(), RefusalKind.NotLeader, null);
    }
}
