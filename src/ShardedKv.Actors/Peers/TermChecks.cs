using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Asks a peer whether its voters are still in the given terms, for one round of <see cref="SharedRounds{TRead}"/>. The
/// answer has the same type, and lists the voters that are.
/// </summary>
internal sealed record TermChecks(long Round, bool IsAnswer, List<TermCheck> Checks)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    private const int NumbersPerCheck = 3;

    public static TermChecks Read(TermChecksItem item)
    {
        var (numbers, checks) = (item.Checks, new List<TermCheck>(item.Checks.Count / NumbersPerCheck));
        for (var i = 0; i + NumbersPerCheck <= numbers.Count; i += NumbersPerCheck)
        {
            checks.Add(
                new TermCheck(new GroupId((int)numbers[i]), new ReplicaId(numbers[i + 1]), new Term(numbers[i + 2])));
        }

        return new TermChecks(item.Round, item.IsAnswer, checks);
    }

    public TermChecksItem Write()
    {
        var item = new TermChecksItem { Round = Round, IsAnswer = IsAnswer };
        foreach (var check in Checks)
        {
            item.Checks.Add(check.Group.Value);
            item.Checks.Add(check.Voter.Value);
            item.Checks.Add(check.Term.Value);
        }

        return item;
    }
}
