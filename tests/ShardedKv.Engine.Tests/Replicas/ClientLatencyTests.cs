using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>What a leader learns about its clients, and tells the groups that copy its shards.</summary>
public sealed class ClientLatencyTests
{
    private readonly ClientLatency<string> latency = new();
    private long now = 1_000;
    private long entry;

    private Slowdown Slowdown => latency.SlowdownAt(new MonotonicTime(now));

    [Fact]
    public void Writes_are_compared_with_those_before_the_move_however_long_it_takes()
    {
        Write(count: 1_000, milliseconds: 3);
        latency.AreShardsMoving = true;

        Write(count: 10_000, milliseconds: 7);

        Assert.InRange(Slowdown.Percent, 199, 200);
    }

    [Fact]
    public void One_slow_write_counts_for_as_long_as_it_took()
    {
        Write(count: 1_000, milliseconds: 3);
        latency.AreShardsMoving = true;

        Write(count: 1, milliseconds: 50);

        Assert.InRange(Slowdown.Percent, 330, 340);
    }

    [Fact]
    public void A_leader_that_began_during_the_move_has_nothing_to_compare_with()
    {
        latency.AreShardsMoving = true;

        Write(count: 1_000, milliseconds: 3);

        Assert.Equal(Slowdown.Unknown, Slowdown);
    }

    [Fact]
    public void Occasional_reads_are_no_clients_but_steady_ones_are_until_they_stop()
    {
        Read(count: 10, gap: 1_000);
        Read(count: 64, gap: 1);
        var occasional = Slowdown;
        Read(count: 10, gap: 50);
        var steady = Slowdown;
        now += 200;

        Assert.Equal([Slowdown.NoClients, Slowdown.Unknown, Slowdown.NoClients], [occasional, steady, Slowdown]);
    }

    [Fact]
    public void A_leader_notes_its_clients_slowdown_on_a_request_for_rows()
    {
        var source = new ReplicaUnderTest();
        for (var write = 0; write < 2_000; write++)
        {
            source.Replica.Write("client", new byte[] { 1 });
            source.Pass(3);
            source.Replica.Applied(source.Single<ApplyEntry<string>>().Entry.Index, null);
        }

        source.Replica.Receive("asker", new GroupId(2), new PullRows(new(3), new(5), LogIndex.Zero, default));

        Assert.InRange(source.Single<ReadShard<string>>().Question.Slowdown!.Value.Percent, 99, 101);
    }

    [Fact]
    public void A_refused_write_makes_way_for_the_next_one()
    {
        latency.Write("refused", new MonotonicTime(now));
        latency.Refused(["refused"]);

        Write(count: 1_000, milliseconds: 3);

        Assert.InRange(Slowdown.Percent, 99, 100);
    }

    private void Write(int count, int milliseconds)
    {
        for (; count > 0; count--)
        {
            latency.Write("client", new MonotonicTime(now));
            latency.Committed([null, "client"], new LogIndex(++entry));
            latency.Applied(new LogIndex(entry), new MonotonicTime(now += milliseconds));
        }
    }

    private void Read(int count, int gap)
    {
        for (; count > 0; count--)
        {
            latency.Used(new MonotonicTime(now += gap));
        }
    }
}
