using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Tests.Regions;

public sealed class RegionStoreTests : IAsyncDisposable
{
    private static readonly Get _get = new(Key.FromText("k"));

    private readonly Meter _meter = new("stores");
    private readonly ActorSystem _system = ActorSystem.Create("stores", ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(ShardedKvExtension.DefaultConfig()));

    [Fact]
    public async Task An_answer_is_typed_and_a_request_without_a_deadline_takes_the_usual_one()
    {
        var store = Over(ask => ask.Answer(new Unavailable($"{ask.Deadline}")));

        Assert.Equal(new Unavailable("00:00:07"), await store.AskAsync(_get));
        Assert.Equal(new Unavailable("00:00:01"), await store.AskAsync(_get, TimeSpan.FromSeconds(1)));
    }

    /// <summary>On a thread that carries requests a caller who waits for his next answer would wait for himself.</summary>
    [Fact]
    public async Task Callers_go_on_with_threads_of_their_own()
    {
        var first = new TaskCompletionSource<RegionAsk>();
        var store = Over(ask =>
        {
            if (!first.TrySetResult(ask))
            {
                ask.Answer(new NotFound());
            }
        });
        var next = store.AskAsync(_get).ContinueWith(
            _ => SpinWait.SpinUntil(() => store.AskAsync(_get).IsCompleted, TimeSpan.FromSeconds(10)),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        var asked = await first.Task;

        // Without the test's own synchronization context, which would keep the caller off this thread by itself.
        await Task.Run(() =>
        {
            using var stretch = RequestThreads.Begin();
            asked.Answer(new NotFound());
        });

        Assert.True(await next);
    }

    /// <summary>An application's middleware goes on there after one of the store's own HTTP endpoints.</summary>
    [Fact]
    public void A_blocking_call_on_a_thread_that_carries_requests_does_not_wait_for_itself()
    {
        var turnBehind = new TaskCompletionSource();
        var store = Over(ask => turnBehind.Task.ContinueWith(_ => ask.Answer(new NotFound()), TaskScheduler.Default));
        using var stretch = RequestThreads.Begin();
        RequestThreads.Run(new Akka.Dispatch.ActionRunnable(() => turnBehind.SetResult()));

        Assert.IsType<NotFound>(BlockingCall.Run(() => store.AskAsync(_get)));
    }

    /// <summary>The region may take its turn on the caller's thread, between two lines of the caller.</summary>
    [Fact]
    public async Task An_actor_that_asks_is_still_itself_afterwards()
    {
        var store = Over(ask => ask.Answer(new Unavailable("no")));
        var asking = _system.ActorOf(Props.Create(() => new Asking(store)), "asking");

        Assert.Equal("/user/asking", await asking.Ask<string>(_get, TestCluster.Patience));
    }

    [Fact]
    public async Task Who_cancels_waits_no_more_and_an_ended_actor_system_is_an_answer()
    {
        var store = Over(_ => { });
        using var cancelled = new CancellationTokenSource();
        var asked = store.AskAsync(_get, cancellation: cancelled.Token);
        await cancelled.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asked);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.AskAsync(_get, cancellation: cancelled.Token));

        await _system.Terminate();
        Assert.IsType<Unavailable>(await store.AskAsync(_get));
    }

    [Theory]
    [InlineData(0), InlineData(-1), InlineData(90_000)]
    public async Task A_deadline_that_is_none_is_an_error_of_the_caller(int seconds)
    {
        var store = Over(_ => { });

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => store.AskAsync(_get, TimeSpan.FromSeconds(seconds)));
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private RegionStore Over(Action<RegionAsk> region)
    {
        var actor = _system.ActorOf(Props.Create(() => new Region(region)).OnRequestThreads());
        var gate = new NodeGate(new SharedFence(new ApplicationFence(_system.Name, false)));
        var direct = new DirectReads(gate, new RequestInstruments(_meter));
        var clock = new ClusterClock(new NodeCalls(new("n1")), () => null);
        return new(new RegionPartitions(1, direct, (_, _) => actor), _system, usual: TimeSpan.FromSeconds(7), clock);
    }

    private sealed class Asking : ReceiveActor
    {
        public Asking(IKvStore store) => Receive<Get>(get =>
        {
            _ = store.AskAsync(get);
            Sender.Tell($"/{string.Join('/', Self.Path.Elements)}");
        });
    }

    private sealed class Region : ReceiveActor
    {
        public Region(Action<RegionAsk> take) => Receive<RegionInbox>(inbox =>
        {
            List<RegionAsk> batch = [];
            inbox.DequeueBatch(batch);
            batch.ForEach(take);
        });
    }
}
