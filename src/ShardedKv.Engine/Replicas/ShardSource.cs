using ShardedKv.Core.HandOff;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Answers the groups that fetch shards from this one, while the replica here leads. Nothing is kept of a copy but which part of the log it needs.</summary>
/// <remarks>Only the leader answers, though a frozen shard is the same at every replica: so one replica holds the log that the copy needs yet, and the order
/// to collect has to be logged there anyway.</remarks>
internal sealed class ShardSource<TOrigin>(ReplicaLife life, TimeSpan patience)
{
    /// <summary>Answers that are read at a time; a further one is told to ask again.</summary>
    private const int ReadsMax = 8;

    private readonly CopyHolds holds = new(patience);
    private int reads;

    public LifeEffect Asked(TOrigin origin, GroupId by, HandOffMessage question)
    {
        if (life.Status.Role != ReplicaRole.Leader)
        {
            return new AnswerGroup<TOrigin>(origin, by, Refusal(question, PullRefusal.NotLeader));
        }

        if (question is CollectRequest)
        {
            return new ProposeCollect<TOrigin>(origin, by, new Collect(question.Shard, question.Number));
        }

        if (reads >= ReadsMax)
        {
            return new AnswerGroup<TOrigin>(origin, by, Refusal(question, PullRefusal.NotReady));
        }

        reads++;
        return new ReadShard<TOrigin>(origin, by, question, life.LogFor(question));
    }

    /// <summary>An answer has left; who got it will ask for what comes after it.</summary>
    /// <param name="answer">Null: it could not be read, and is asked for again.</param>
    public void Read(HandOffMessage? answer, MonotonicTime now)
    {
        reads--;
        if (answer is not null)
        {
            Answered(answer, now);
        }
    }

    /// <param name="reply">Null: the order is not in the log, or its fate is not known.</param>
    public AnswerGroup<TOrigin> Collected(ProposeCollect<TOrigin> order, HandOffReply? reply, MonotonicTime now)
    {
        var collect = order.Collect;
        HandOffMessage answer = reply is HandOffDone
            ? new CollectAnswer(collect.Shard, collect.Number)
            : new PullRefused(collect.Shard, collect.Number, LogIndex.Zero, PullRefusal.NotReady);
        Answered(answer, now);
        return new AnswerGroup<TOrigin>(order.Origin, order.Group, answer);
    }

    public void Tick(MonotonicTime now) => life.HoldLog(holds.From(now));

    private static PullRefused Refusal(HandOffMessage question, PullRefusal reason)
    {
        var since = question switch { PullRows rows => rows.Since, PullChanges changes => changes.Since, _ => LogIndex.Zero };
        return new PullRefused(question.Shard, question.Number, since, reason);
    }

    private void Answered(HandOffMessage answer, MonotonicTime now)
    {
        holds.Answered(answer, now);
        life.HoldLog(holds.From(now));
    }
}

/// <summary>Propose the order in the own group; who sent it is answered when it is applied.</summary>
internal sealed record ProposeCollect<TOrigin>(TOrigin Origin, GroupId Group, Collect Collect) : ProposeCommand(Collect);
