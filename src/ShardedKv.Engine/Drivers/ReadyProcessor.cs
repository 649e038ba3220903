using ShardedKv.Core.Life;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Drivers;

/// <summary>Turns each <see cref="Ready"/> of the Raft core into effects, in the order in which they must be
/// performed.</summary>
internal sealed class ReadyProcessor(ReplicaComponents parts)
{
    private readonly Replica replica = parts.Replica;
    private readonly EffectQueue effects = parts.Effects;

    /// <summary>Processes Raft's output and proposes buffered commands, until Raft has nothing more to do and no
    /// further entry can be proposed.</summary>
    public void Pump()
    {
        do
        {
            while (replica.HasReady)
            {
                Process(replica.TakeReady());
            }
        }
        while (parts.Journal.Count == 0 && parts.Proposals.TryPropose());
    }

    private void Process(Ready ready)
    {
        effects.Send(ready.SendNow);
        if (ready.NeedsPersist)
        {
            Write(ready);
        }
        else
        {
            effects.Send(ready.SendAfterPersist);
        }

        foreach (var entry in ready.Committed)
        {
            parts.Store.HandOut(entry.Index);
            effects.Emit(new Apply(entry, parts.Proposals.TakeCommitted(entry.Position)));
            parts.Memberships.Committed(entry);
        }

        if (ready.Snapshot is { } snapshot)
        {
            parts.Install.Begin(snapshot);
        }

        if (ready.SnapshotWanted)
        {
            parts.Offers.RequestSnapshot(parts.HardState.Term, parts.Store.Applied);
        }

        ProcessReads(ready);
    }

    private void Write(Ready ready)
    {
        parts.HardState = ready.HardState ?? parts.HardState;
        var start = ready.LogStart is { } from ? MoveStart(from) : null;
        if (ready.Entries.Length > 0)
        {
            parts.Proposals.Overwritten(ready.Entries, parts.Leader.Hint);
            parts.Memberships.Overwritten(ready.Entries);
            parts.Log.Write(ready.Entries);
            parts.SetClockFromEntries(ready.Entries);
        }

        parts.Journal.Write(
            new ReplicaEvent(parts.HardState, ready.Entries, start), ready.Token, ready.SendAfterPersist);
    }

    /// <summary>Moves the start of the log. If that leaves the log empty, the change is recorded as a reset, because
    /// any later entries that the journal still holds are no longer part of the log.</summary>
    private StartChange MoveStart(LogStart start)
    {
        if (replica.Status.LastLog == start.Position)
        {
            parts.Log.Reset(start.Position.Index);
            return new LogReset(start.Position, start.Membership);
        }

        parts.Log.CompactTo(start.Position.Index);
        return new Compact(start.Position, start.Membership);
    }

    private void ProcessReads(Ready ready)
    {
        if (ready.FailedReads.Length > 0)
        {
            parts.Reads.Fail(ready.FailedReads, parts.Leader.Hint);
        }

        if (ready.ReadStates.Length > 0)
        {
            foreach (var read in ready.ReadStates)
            {
                parts.Reads.Confirm(read);
            }

            parts.Reads.Serve(parts.Store.Applied);
        }
    }
}
