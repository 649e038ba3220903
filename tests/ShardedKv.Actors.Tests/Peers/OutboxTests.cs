using System.Collections.Immutable;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Actors.Tests.Peers;

/// <summary>Heartbeats first, all else as there is room, every queue bounded.</summary>
public sealed class OutboxTests
{
    private static readonly GroupId Group = new(1);

    [Fact]
    public void Everything_that_waits_goes_out_in_one_batch()
    {
        var outbox = new Outbox(new PeerSettings());
        outbox.TryAdd(Group, Request(1, 10));
        outbox.TryAdd(new SendRaft(Group, Append(10)));
        outbox.TryAdd(Group, Request(2, 10));

        var batch = outbox.Next()!.Value.Batch;

        Assert.Equal([1UL, 2UL], batch.Requests.Select(r => r.Correlation));
        Assert.Single(batch.Raft);
        Assert.Null(outbox.Next());
    }

    [Fact]
    public void Without_room_requests_wait_and_a_heartbeat_passes_them()
    {
        var outbox = new Outbox(new PeerSettings());
        outbox.TryAdd(Group, Request(1, 200));
        Assert.Null(outbox.Next(room: 0));

        outbox.TryAdd(new SendRaft(Group, Heartbeat()));
        var urgent = outbox.Next(room: 0)!.Value.Batch;

        Assert.Equal((1, 0), (urgent.Raft.Count, urgent.Requests.Count));
        Assert.Equal(1UL, outbox.Next(room: 1)!.Value.Batch.Requests.Single().Correlation);
    }

    [Fact]
    public void A_check_for_lost_appends_stays_behind_the_appends_that_wait()
    {
        var outbox = new Outbox(new PeerSettings());
        var check = Heartbeat() with { Previous = new(new LogIndex(1), new Term(1)), ChecksForGap = true };
        outbox.TryAdd(new SendRaft(Group, Append(10)));
        outbox.TryAdd(new SendRaft(Group, check));
        outbox.TryAdd(new SendRaft(Group, Heartbeat()));

        var sent = outbox.Next()!.Value.Batch.Raft.Select(item => MessageCodec.Read(item.Message.Memory));

        Assert.Equal<Message>([Heartbeat(), Append(10), check], sent);
    }

    [Fact]
    public void At_the_queues_bound_the_next_item_is_refused()
    {
        var outbox = new Outbox(new PeerSettings { QueueBytesMax = 1_000 });

        Assert.True(outbox.TryAdd(Group, Request(1, 900)));
        Assert.False(outbox.TryAdd(Group, Request(2, 900)));
        Assert.True(outbox.TryAdd(Group, Request(3, 100) with { IsUrgent = true }));
    }

    [Fact]
    public void A_reset_names_the_requests_that_nobody_will_answer()
    {
        var outbox = new Outbox(new PeerSettings());
        outbox.TryAdd(Group, Request(1, 10));
        outbox.TryAdd(new SendRaft(Group, Append(10)));

        Assert.Equal([new Correlation(1)], outbox.Reset());
        Assert.Null(outbox.Next());
    }

    private static ReplicaRequest Request(long correlation, int bytes) => new(new Correlation(correlation), false, new byte[bytes]);

    private static AppendEntries Heartbeat() => Append(0) with { Entries = [] };

    private static AppendEntries Append(int bytes) => new(
        new LogPosition(new LogIndex(0), new Term(0)),
        [new Entry(new LogIndex(1), new Term(1), EntryKind.Normal, new byte[bytes])],
        new LogIndex(0),
        0)
    {
        From = new ReplicaId(1),
        To = new ReplicaId(2),
        Term = new Term(1),
    };
}
