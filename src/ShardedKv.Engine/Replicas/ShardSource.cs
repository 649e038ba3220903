using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Answers the groups that fetch shards from this one, while this replica leads. For each copy it only
/// remembers which part of the log is still needed, and which pieces it has sent ahead of their requests.</summary>
/// <remarks>Only the leader answers, although a frozen shard is the same at every replica. That way only one replica
/// must keep its log for the copy, and the final command to collect the shard must be proposed at the leader
/// anyway.</remarks>
/// <param name="slowdownAt">Tells how much the copies slow this group's clients down.</param>
internal sealed class ShardSource<TOrigin>(
    RaftDriver driver, TimeSpan patience, Func<MonotonicTime, Slowdown> slowdownAt)
{
    /// <summary>The maximum number of answers that are being read from the store at once. Further requests are told to
    /// retry.</summary>
    private const int ReadsMax = 8;

    private readonly CopyHolds holds = new(patience);

    // At most one stream for each shard and move in progress.
    private readonly Dictionary<(ShardId Shard, ConfigNumber Number), Streamed> streams = [];
    private int reads;

    /// <summary>Handles another group's request for rows, for changes, or to collect a shard that it has taken
    /// over.</summary>
    /// <returns>The effect to perform. Null if the answer has been sent ahead, and nothing more is to be sent
    /// now.</returns>
    public DriverEffect? HandleRequest(TOrigin origin, GroupId by, HandOffMessage question, MonotonicTime now)
    {
        if (driver.Status.Role != ReplicaRole.Leader)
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
            return ReadAhead(streams[key] = new Streamed(streamed.Stream, origin, by, now), now);
        }

        if (reads >= ReadsMax)
        {
            return new AnswerGroup<TOrigin>(origin, by, Refusal(question, PullRefusal.NotReady));
        }

        if (question.Window > 1)
        {
            streams[key] = new Streamed(new PieceStream(question), origin, by, now);
        }

        return BeginRead(origin, by, question, now);
    }

    /// <summary>Call when a <see cref="ReadShard{TOrigin}"/> has completed.</summary>
    /// <param name="answer">The answer that was sent. Null if it could not be read, in which case the other group
    /// retries.</param>
    /// <returns>The next piece to send ahead, if there is one.</returns>
    public DriverEffect? ReadCompleted(HandOffMessage? answer, MonotonicTime now)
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
        return ReadAhead(streamed, now);
    }

    /// <param name="reply">The reply of the applied command, or null if it was refused or its outcome is
    /// unknown.</param>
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
        driver.HoldLog(holds.From(now));
        foreach (var (key, streamed) in streams)
        {
            if (now.Milliseconds - streamed.AskedAt.Milliseconds > patience.TotalMilliseconds)
            {
                streams.Remove(key);
            }
        }
    }

    private ReadShard<TOrigin>? ReadAhead(Streamed streamed, MonotonicTime now) =>
        reads < ReadsMax && driver.Status.Role == ReplicaRole.Leader && streamed.Stream.TakeNext() is { } question
            ? BeginRead(streamed.Origin, streamed.By, question, now)
            : null;

    private ReadShard<TOrigin> BeginRead(TOrigin origin, GroupId by, HandOffMessage question, MonotonicTime now)
    {
        reads++;
        return new ReadShard<TOrigin>(
            origin, by, question with { Slowdown = slowdownAt(now) }, driver.LogFor(question));
    }

    private static PullRefused Refusal(HandOffMessage question, PullRefusal reason)
    {
        var since =
            question switch { PullRows rows => rows.Since, PullChanges changes => changes.Since, _ => LogIndex.Zero };
        return new PullRefused(question.Shard, question.Number, since, reason);
    }

    private void Answered(HandOffMessage answer, MonotonicTime now)
    {
        holds.Answered(answer, now);
        driver.HoldLog(holds.From(now));
    }

    private sealed record Streamed(PieceStream Stream, TOrigin Origin, GroupId By, MonotonicTime AskedAt);
}

/// <summary>Propose the collect command in this replica's own group. The group that requested it is answered once the
/// outcome is known.</summary>
internal sealed record ProposeCollect<TOrigin>(TOrigin Origin, GroupId Group, Collect Collect)
    : ProposeCommand(Collect);
