using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Admission;

/// <summary>Which requests a region sends at once, and which wait or are refused. A key's length is its group.</summary>
public sealed class AdmissionQueueTests
{
    private const int LaneRequestsMax = 1_024;
    private const int RewritesMin = 16;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly Key First = Key.FromText("a");
    private static readonly Key Second = Key.FromText("bb");

    private readonly AdmissionQueue<int> _queue =
        new(
            new() { CollectedBytesMax = 16L << 20 },
            request => request is Scan or GetMany ? null : new GroupId(request.Key.Memory.Length));

    private readonly Queue<AdmissionTicket> _admitted = new();
    private MonotonicTime _now = new(0);
    private int _clients;

    [Fact]
    public void A_full_group_holds_up_no_other_and_its_requests_follow_in_order()
    {
        Assert.Equal(LaneRequestsMax, Offer(new Delete(First), LaneRequestsMax + 2));
        Assert.Equal(1, Offer(new Get(Second), 1));

        Answer(2);

        Assert.Equal([LaneRequestsMax + 1, LaneRequestsMax + 2], Turns().Select(turn => turn.Client));
        Assert.Equal(0, _queue.Waiting);
    }

    [Fact]
    public void Large_requests_are_limited_by_their_bytes_and_one_of_any_size_is_sent()
    {
        Assert.Equal(2, Offer(new Put(First, new byte[1 << 20]), 20));
        Assert.Equal(1, Offer(new Put(Second, new byte[8 << 20]), 2));
    }

    [Fact]
    public void More_large_requests_are_sent_at_once_only_while_they_are_quick()
    {
        Offer(new Put(First, new byte[1 << 20]), 1_000);

        AnswerRounds(8, milliseconds: 1);
        Assert.Equal(5, _queue.Admitted);
        AnswerRounds(2, AdmissionLane.SlowMilliseconds);
        Assert.Equal(2, _queue.Admitted);
    }

    [Theory]
    [InlineData(100, LaneRequestsMax), InlineData(1 << 20, 3)]
    public void Reads_are_limited_by_the_size_of_their_recent_replies_and_hold_up_no_write(int replyBytes, int expected)
    {
        Assert.Equal(128, Offer(new Get(First), 10_000));

        AnswerRounds(3, AdmissionLane.SlowMilliseconds, replyBytes);

        Assert.Equal(expected, _queue.Admitted);
        Assert.Equal(1, Offer(new Put(First, new byte[1]), 1));
    }

    [Fact]
    public void A_request_is_refused_after_half_of_its_time_also_behind_a_more_patient_one()
    {
        Offer(new Delete(First), LaneRequestsMax + 1);
        Offer(new Delete(First), 1, TimeSpan.FromSeconds(1));

        _queue.Tick(new MonotonicTime(499));
        Assert.Empty(Turns());
        _queue.Tick(new MonotonicTime(500));
        Assert.Equal([(_clients, false)], Turns().Select(turn => (turn.Client, turn.Ticket is not null)));

        _now = new MonotonicTime(4_000);
        Answer(1);
        Assert.Equal(
            [(TimeSpan.FromSeconds(6), true)], Turns().Select(turn => (turn.TimeLeft, turn.Ticket is not null)));
    }

    [Fact]
    public void Scans_wait_for_the_memory_that_their_shards_replies_can_take()
    {
        Assert.Equal(2, Offer(new Scan(KeyRange.All), 3));
        Assert.Equal(0, Offer(new GetMany([First]), 1));
        Assert.Equal(1, Offer(new Get(First), 1));
    }

    [Fact]
    public void Renewals_and_watches_never_wait()
    {
        Offer(new Delete(First), LaneRequestsMax + 1);

        Assert.Equal(1, Offer(new RenewLock(First, LockHolder.FromText("h"), Deadline), 1));
        Assert.Equal(5_000, Offer(new Watch(KeyRange.All), 5_000));
    }

    [Theory]
    [InlineData(1, LaneRequestsMax), InlineData(AdmissionLane.SlowMilliseconds, RewritesMin)]
    public void Appends_are_sent_in_numbers_only_while_they_are_quick(long milliseconds, int expected)
    {
        Assert.Equal(RewritesMin, Offer(new Append(First, new byte[1]), 10_000));
        Assert.Equal(1, Offer(new Put(First, new byte[1]), 1));

        AnswerRounds(8, milliseconds);

        Assert.Equal(expected, _queue.Admitted);
    }

    [Fact]
    public void Closing_refuses_every_request_that_waits()
    {
        Offer(new Delete(First), LaneRequestsMax + 3);

        _queue.Close(_now);

        Assert.Equal([null, null, null], Turns().Select(turn => turn.Ticket));
    }

    /// <returns>How many were admitted at once.</returns>
    private int Offer(KvRequest request, int count, TimeSpan? deadline = null)
    {
        var before = _admitted.Count;
        for (var i = 0; i < count; i++)
        {
            if (_queue.TryAdmit(++_clients, request, PayloadSize.Of(request), deadline ?? Deadline, _now, out var place))
            {
                _admitted.Enqueue(place);
            }
        }

        return _admitted.Count - before;
    }

    private void Answer(int count, int replyBytes = 0)
    {
        for (var i = 0; i < count; i++)
        {
            _queue.Leave(_admitted.Dequeue(), _now, replyBytes);
        }
    }

    private void AnswerRounds(int rounds, long milliseconds, int replyBytes = 0)
    {
        for (var round = 0; round < rounds; round++)
        {
            _now = new MonotonicTime(_now.Milliseconds + milliseconds);
            Answer(_admitted.Count, replyBytes);
            Turns().ForEach(turn => _admitted.Enqueue(turn.Ticket!.Value));
        }
    }

    private List<AdmissionResult<int>> Turns()
    {
        List<AdmissionResult<int>> turns = [];
        while (_queue.TryNextResult(out var turn))
        {
            turns.Add(turn);
        }

        return turns;
    }
}
