using System.Diagnostics;
using System.Threading.Channels;
using Akka.Actor;
using ShardedKv.Actors.Scheduling;

namespace ShardedKv.Actors.Tests.Scheduling;

public sealed class DeadlineSchedulerTests : IAsyncLifetime
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan Never = TimeSpan.FromDays(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ActorSystem _system = ActorSystem.Create("scheduler", $"""
        akka.loglevel = OFF
        {DeadlineScheduler.Setting}
        """);

    private readonly Channel<object> _heard = Channel.CreateUnbounded<object>();

    private DeadlineScheduler Scheduler => Assert.IsType<DeadlineScheduler>(_system.Scheduler);

    private IAdvancedScheduler Actions => _system.Scheduler.Advanced;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task A_message_wakes_a_sleeping_scheduler_and_arrives_with_its_sender_after_its_delay()
    {
        Actions.ScheduleOnce(Never, () => Note("never"));
        var listener = _system.ActorOf(Props.Create(() => new Listener(Note)));
        var since = Stopwatch.StartNew();

        _system.Scheduler.ScheduleTellOnce(Soon, listener, "hello", listener);

        Assert.Equal(("hello", listener), await NextAsync());
        Assert.InRange(since.Elapsed, Soon, Patience);
    }

    [Fact]
    public async Task A_repeated_job_survives_its_failures_and_ends_when_it_is_cancelled()
    {
        using var cancelable = new Cancelable(_system.Scheduler);
        var runs = 0;
        Actions.ScheduleRepeatedly(TimeSpan.Zero, Soon, Run, cancelable);

        Assert.Equal([1, 2, 3], [await NextAsync(), await NextAsync(), await NextAsync()]);
        Actions.ScheduleOnce(3 * Soon, () => Note("later"));
        Assert.Equal("later", await NextAsync());

        void Run()
        {
            if (++runs == 3)
            {
                cancelable.Cancel();
            }

            Note(runs);
            throw new InvalidOperationException("The job fails.");
        }
    }

    [Fact]
    public async Task A_repeated_job_does_not_catch_up_after_a_pause()
    {
        using var cancelable = new Cancelable(_system.Scheduler);
        var runs = 0;
        var since = Stopwatch.StartNew();
        Actions.ScheduleOnce(TimeSpan.Zero, () => Thread.Sleep(10 * Soon));
        Actions.ScheduleRepeatedly(Soon, Soon, () => Note(++runs), cancelable);

        while (await NextAsync() is < 5)
        {
        }

        cancelable.Cancel();
        Assert.InRange(since.Elapsed, 13 * Soon, Patience);
    }

    [Fact]
    public async Task No_job_is_overslept_while_many_threads_add_some()
    {
        Actions.ScheduleOnce(Never, () => Note("never"));

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(async () =>
        {
            for (var round = 0; round < 30; round++)
            {
                var ran = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                for (var count = 0; count < 500; count++)
                {
                    Actions.ScheduleOnceCancelable(Never, () => Note("cancelled")).Cancel();
                }

                Actions.ScheduleOnce(TimeSpan.Zero, ran.SetResult);
                await ran.Task.WaitAsync(Patience);
            }
        })));

        Assert.Equal(0, _heard.Reader.Count);
    }

    [Fact]
    public async Task At_the_end_the_remaining_jobs_run_once_and_new_ones_are_refused()
    {
        Actions.ScheduleRepeatedly(Never, Soon, () => Note("last"));

        await _system.Terminate();
        Scheduler.Dispose();

        Assert.Equal("last", await NextAsync());
        Assert.Equal(0, _heard.Reader.Count);
        Assert.Throws<SchedulerException>(() => Actions.ScheduleOnce(Soon, () => Note("too late")));
    }

    private void Note(object what) => _heard.Writer.TryWrite(what);

    private Task<object> NextAsync() => _heard.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    private sealed class Listener : ReceiveActor
    {
        public Listener(Action<object> note) => Receive<string>(text => note((text, Sender)));
    }
}
