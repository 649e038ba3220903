using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Tests.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.HandOff;

/// <summary>Moves all shards from g1 to g2 in virtual time. The source is one round trip away from the target's leader,
/// and so are its followers.</summary>
internal sealed class DistantMove
{
    private const int Tick = 20;

    private readonly MovingGroup source;
    private readonly MovingGroup target;
    private readonly Configuration moved;
    private readonly ReplicaUnderTest sourceLeader = new();
    private readonly PriorityQueue<Action, (double At, int Order)> events = new();
    private readonly double[] linkFreeAt = new double[2];
    private int order;
    private int writes;
    private double now;
    private double nextTick;
    private long bytesUnderWay;

    public DistantMove(HandOffOptions? options = null, int shards = 1)
    {
        var before = MovingGroup.Configuration(1, [.. Enumerable.Repeat(1, shards)]);
        moved = MovingGroup.Configuration(2, [.. Enumerable.Repeat(2, shards)]);
        (source, target) = (new MovingGroup(1).At(before), new MovingGroup(2).At(before));
        Driver = new(options ?? new()) { MeasuresDistance = true };
    }

    public HandOffDriver Driver { get; }

    public int RoundTrip { get; init; } = 100;

    public double MegabytesPerSecond { get; init; } = 100;

    /// <summary>Of the rows in a piece that is not a bulk piece.</summary>
    public int PieceBytes { get; init; } = HandOffBounds.ChunkBytesMax;

    /// <summary>It ignores the window of a question.</summary>
    public bool IsSourceOlder { get; init; }

    /// <summary>Decides whether an answer or a proposal is lost.</summary>
    public Func<bool> Loses { get; set; } = () => false;

    public Action EachTick { get; set; } = () => { };

    public double Milliseconds => now;

    public long BytesSent { get; private set; }

    public long BytesUnderWayMax { get; private set; }

    /// <summary>The longest time for which a client's write would have waited behind pieces, in milliseconds.</summary>
    public double LogQueueMax { get; private set; }

    /// <summary>The shards that the source was asked about.</summary>
    public HashSet<int> Asked { get; } = [];

    public bool IsClose => Driver.Progress is [_, ..] copies && copies.All(copy => copy.IsClose);

    private MonotonicTime Now => new((long)nextTick - Tick);

    public void Put(int key, int bytes) => Assert.IsType<Done>(
        source.Apply(GroupUnderTest.Put(++writes, $"k{key:D5}", $"{writes}".PadRight(bytes, 'v'))));

    public void RunUntil(Func<bool> condition)
    {
        while (!condition())
        {
            Assert.True(now < 300_000, "the move does not end");
            if (events.TryPeek(out _, out var next) && next.At < nextTick)
            {
                now = next.At;
                events.Dequeue()();
            }
            else
            {
                (now, nextTick) = (nextTick, nextTick + Tick);
                EachTick();
                Update();
                Driver.Tick(Now);
            }

            while (Driver.TryNextEffect(out var effect))
            {
                CarryOut(effect);
            }
        }
    }

    /// <summary>Freezes the shards, and checks that they arrive as they are without being copied again.</summary>
    public void Finish()
    {
        EachTick = () => { };
        source.At(moved);
        target.At(moved);
        RunUntil(() => target.Machine.HandOffs.Serving.Length == moved.Shards.Length);
        Assert.All(
            Enumerable.Range(0, moved.Shards.Length),
            shard => Assert.Equal(source.Hash(shard, 1), target.Hash(shard, 2)));
    }

    private void Update() => Driver.Update(target.Machine.HandOffs, moved, Now);

    private void At(double time, Action action) => events.Enqueue(action, (time, order++));

    /// <returns>When the last byte has left.</returns>
    private double Send(int link, int bytes) =>
        linkFreeAt[link] = Math.Max(now, linkFreeAt[link]) + (bytes / MegabytesPerSecond / 1_000);

    private void CarryOut(HandOffEffect effect)
    {
        if (effect is AskGroup { Question: CollectRequest })
        {
            return;
        }

        if (effect is AskGroup ask)
        {
            Asked.Add(ask.Question.Shard.Value);
            var question = HandOffMessageCodec.Decode(HandOffMessageCodec.Encode(ask.Question));
            At(now + (RoundTrip / 2), () => Serve(IsSourceOlder ? question with { Window = 0 } : question));
            return;
        }

        var command = ((ProposeHandOff)effect).Command;
        Assert.IsNotType<StageAgain>(command);
        var bytes = (command as Stage)?.Rows.Sum(row => RowPacker<StagedRow>.Pack([row]).Size) ?? 0;
        if (Loses())
        {
            At(now, () => Driver.Replied(command, null, Now));
            return;
        }

        LogQueueMax = Math.Max(LogQueueMax, linkFreeAt[1] - now);
        At(Send(1, bytes) + RoundTrip, () =>
        {
            bytesUnderWay -= bytes;
            var reply = Assert.Single(target.Apply(HandOffCommandCodec.Encode(command)));
            Driver.Replied(command, (HandOffReply)reply, Now);
            Update();
        });
    }

    /// <summary>A real replica decides what is read. Its own log is not the shard's, which is looked up here.</summary>
    private void Serve(HandOffMessage question)
    {
        sourceLeader.Replica.Receive("target", target.Group, question);
        while (sourceLeader.Replica.TryNextEffect(out var effect))
        {
            var answer = (effect as AnswerGroup<string>)?.Answer;
            if (effect is ReadShard<string> { Question: var asked })
            {
                var logBytes = 0;
                var log = source.Log.Skip((int)((asked as PullChanges)?.Since.Value ?? 0))
                    .TakeWhile(entry => (logBytes += entry.Payload.Length) <= HandOffBounds.LogBytesMax)
                    .ToArray();
                answer = source.Machine.Answer(asked, source.Store.Snapshot(), log, PieceBytes);
                sourceLeader.Replica.ShardRead(answer);
            }

            if (answer is not null && !Loses())
            {
                var bytes = ((answer as PulledRows)?.Rows ?? (answer as PulledChanges)?.Rows ?? [])
                    .Sum(row => RowPacker<StagedRow>.Pack([row]).Size);
                BytesSent += bytes;
                BytesUnderWayMax = Math.Max(BytesUnderWayMax, bytesUnderWay += bytes);
                At(Send(0, bytes) + (RoundTrip / 2), () => Driver.Answered(answer, Now));
            }
        }
    }
}
