using System.Collections.Immutable;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Drivers;

/// <summary>Tracks membership changes from their proposal until each has been answered, exactly once. Raft accepts one
/// change at a time, so the list is short.</summary>
internal sealed class PendingMemberships(EffectQueue effects)
{
    private readonly List<(MembershipTag Tag, LogPosition Position, Membership Target)> waiting = [];

    public void Proposed(MembershipTag tag, Membership target, MembershipResult result)
    {
        if (result is MembershipResult.Accepted accepted)
        {
            waiting.Add((tag, accepted.Position, target));
        }
        else
        {
            effects.Emit(new AnswerMembership(tag, new MembershipAnswer.Refused(result)));
        }
    }

    /// <summary>Answers the changes that this committed entry completes. A change is complete when its target is
    /// committed outside a joint configuration. The leader leaves the joint configuration by itself.</summary>
    public void Committed(Entry entry)
    {
        if (waiting.Count == 0 || entry.Kind != EntryKind.Membership
            || MembershipCodec.Decode(entry.Payload) is not { IsJoint: false } membership)
        {
            return;
        }

        Answer(change => change.Position.Index <= entry.Index, change =>
        {
            // A recovery from a lost majority makes another survivor the only member, whatever change its log had
            // begun.
            if (change.Target != membership && membership.Members.Length == 1)
            {
                return new MembershipAnswer.OutcomeOpen();
            }

            Invariant.Holds(
                change.Target == membership, "an accepted membership change that was not truncated ends at its target");
            return new MembershipAnswer.Done();
        });
    }

    public void Overwritten(ImmutableArray<Entry> written)
    {
        if (waiting.Count > 0)
        {
            Answer(
                change => PendingProposals.IsOverwritten(change.Position, written),
                _ => new MembershipAnswer.OutcomeOpen());
        }
    }

    /// <summary>Answers all changes from the snapshot's membership, because this replica will never see the entries
    /// that the snapshot covers.</summary>
    public void Installed(SnapshotReference snapshot) => Answer(
        _ => true,
        change => change.Target == snapshot.Membership
            ? new MembershipAnswer.Done()
            : new MembershipAnswer.OutcomeOpen());

    public void End() => Answer(_ => true, _ => new MembershipAnswer.OutcomeOpen());

    private void Answer(
        Predicate<(MembershipTag Tag, LogPosition Position, Membership Target)> which,
        Func<(MembershipTag Tag, LogPosition Position, Membership Target), MembershipAnswer> answer)
    {
        foreach (var change in waiting.FindAll(which))
        {
            effects.Emit(new AnswerMembership(change.Tag, answer(change)));
        }

        waiting.RemoveAll(which);
    }
}
