using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Answers the groups that fetch shards from this one, while the replica here leads. Of a copy it keeps only which part of the log
/// that needs, and which pieces were sent ahead.</summary>
/// <remarks>Only the leader answers, though a frozen shard is the same at every replica: so one replica holds the log that the copy needs yet, and the order
/// to collect has to be logged there anyway.</remarks>
internal sealed class ShardSource<TOrigin>(ReplicaLife life, TimeSpan patience)
{
    /// <summary>Answers that are read at a time; a further one is told to ask again.</summary>
    private const int ReadsMax = 8;

    private readonly CopyHolds holds = new(patience);

    // At most one for each shard and move that is under way.
    private readonly Dictionary<(ShardId Shard, ConfigNumber Number), Streamed> streams = [];
    private int reads;

    /// <returns>Null if the answer has been sent ahead, and nothing more is to be sent now.</returns>
    public LifeEffect? Asked(TOrigin origin, GroupId by, HandOffMessage question, MonotonicTime now)
    {
        if (life.Status.Role != ReplicaRole.Leader)
        {
            return new AnswerGroup<TOrigin>(origin, by, Refusal(question, PullRefusal.NotLeader));
        }

        if (question is CollectRequest)
        {
            return new ProposeCollect<TOrigin>(origin, by, new Collect(question.Shard, question.Number));
        }

        if (question is PullRows rows && CopyDistance.IsProbe(rows.Since))
        {
            return new AnswerGroup<TOrigin>(origin, by, Refusal(question, PullRefusal.NotReady));
        }

        var key = (question.Shard, question.Number);
        if (streams.Remove(key, out var streamed) && streamed.Stream.TryMoveTo(question))
        {
            return ReadAhead(streams[key] = new Streamed(streamed.Stream, origin, by, now));
        }

        if (reads >= ReadsMax)
        {
            return new AnswerGroup<TOrigin>(origin, by, Refusal(question, PullRefusal.NotReady));
        }

        if (question.Window > 1)
        {
            streams[key] = new Streamed(new PieceStream(question), origin, by, now);
        }

        return BeginRead(origin, by, question);
    }

    /// <summary>An answer has left; who got it will ask for what comes after it.</summary>
    /// <param name="answer">Null: it could not be read, and is asked for again.</param>
    /// <returns>The next piece to send ahead, if there is one.</returns>
    public LifeEffect? Read(HandOffMessage? answer, MonotonicTime now)
    {
        reads--;
        if (answer is null)
        {
            return null;
        }

        Answered(answer, now);
        if (!streams.TryGetValue((answer.Shard, answer.Number), out var streamed))
        {
            return null;
        }

        streamed.Stream.Sent(answer);
        return ReadAhead(streamed);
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

    public void Tick(MonotonicTime now)
    {
        life.HoldLog(holds.From(now));
        foreach (var (key, streamed) in streams)
        {
            if (now.Milliseconds - streamed.AskedAt.Milliseconds > patience.TotalMilliseconds)
            {
                streams.Remove(key);
            }
        }
    }

    private ReadShard<TOrigin>? ReadAhead(Streamed streamed) =>
        reads < ReadsMax && life.Status.Role == ReplicaRole.Leader && streamed.Stream.TakeNext() is { } question
            ? BeginRead(streamed.Origin, streamed.By, question)
            : null;

    private ReadShard<TOrigin> BeginRead(TOrigin origin, GroupId by, HandOffMessage question)
    {
        reads++;
        return new ReadShard<TOrigin>(origin, by, question, life.LogFor(question));
    }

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

    private sealed record Streamed(PieceStream Stream, TOrigin Origin, GroupId By, MonotonicTime AskedAt);
}

/// <summary>Propose the order in the own group; who sent it is answered when it is applied.</summary>
internal sealed record ProposeCollect<TOrigin>(TOrigin Origin, GroupId Group, Collect Collect) : ProposeCommand(Collect);
