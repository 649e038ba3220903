using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class RegionInboxTests
{
    private static readonly Key Name = Key.FromText("name");
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(1);

    private readonly SteppedTime _time = new();
    private readonly RegionInbox _inbox;

    public RegionInboxTests() => _inbox = new RegionInbox(ActorRefs.Nobody, _time);

    [Fact]
    public async Task Requests_that_a_region_leaves_unanswered_are_given_up_and_not_started_later()
    {
        var (answered, write) = (AskAsync(new Get(Name)), AskAsync(new Put(Name, default)));
        Take()[0].Answer(new NotFound());
        var (unread, patient) = (AskAsync(new Get(Name)), AskAsync(new Delete(Name), TimeSpan.FromMinutes(1)));

        _time.Pass(Deadline);
        Assert.False(write.IsCompleted);
        _time.Pass(RegionInbox.SilenceMax);

        Assert.IsType<NotFound>(await answered);
        Assert.False(Assert.IsType<OutcomeUnknown>(await write).MaySendAgain);
        Assert.IsType<Unavailable>(await unread);
        Assert.Same(patient, Assert.Single(Take()).Task);
    }

    [Fact]
    public async Task Requests_do_not_wait_for_their_deadlines_once_the_region_is_gone()
    {
        var write = AskAsync(new Put(Name, default));

        _inbox.GiveUpAll();
        Assert.True(write.IsCompleted);
        var late = AskAsync(new Get(Name));
        _time.Pass(Deadline / 2);

        Assert.True(late.IsCompleted);
        Assert.IsType<OutcomeUnknown>(await write);
        Assert.IsType<Unavailable>(await late);
    }

    [Fact]
    public void The_region_takes_requests_in_their_order_and_in_bounded_batches()
    {
        Task[] asked = [.. Enumerable.Range(0, RegionInbox.BatchMax + 1).Select(_ => AskAsync(new Get(Name)))];

        var (first, second) = (Take(), Take());

        Assert.Single(second);
        Assert.Equal(asked, first.Concat(second).Select(ask => (Task)ask.Task));
    }

    private Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null) => _inbox.AskAsync(
        request, deadline ?? Deadline, RequestDoor.Actor, TaskCreationOptions.RunContinuationsAsynchronously, default);

    private List<RegionAsk> Take()
    {
        List<RegionAsk> batch = [];
        _inbox.DequeueBatch(batch);
        return batch;
    }

    /// <summary>Its one timer fires whenever time passes.</summary>
    private sealed class SteppedTime : TimeProvider
    {
        private long _now;
        private TimerCallback? _due;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _due = callback;
            return System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void Pass(TimeSpan time)
        {
            _now += time.Ticks;
            _due?.Invoke(null);
        }
    }
}
