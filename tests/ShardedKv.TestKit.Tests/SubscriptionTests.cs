using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

public sealed class SubscriptionTests() : Akka.TestKit.Xunit2.TestKit("akka.test.single-expect-default = 30s")
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task An_actor_gets_the_start_the_changes_and_a_gap()
    {
        _store.AnswerNext(new Busy(TimeSpan.FromHours(1)));
        _store.WithPrefix("shop/").Subscribe("cart/", TestActor);
        await ExpectMsgAsync(new KvSubscribed("cart/"));

        await _store.PutAsync("shop/cart/1", 5);
        var change = await ExpectMsgAsync<KvChange>();
        Assert.Equal(("cart/1", 5), (change.Key, change.ValueAs<int>()));

        _store.AnswerNext(new Compacted());
        await _store.DeleteAsync("shop/cart/1");
        var failure = await FishForMessageAsync<object>(message => message is not KvChange);
        Assert.IsType<KvCompactedException>(Assert.IsType<KvSubscriptionFailed>(failure).Cause);
    }

    [Fact]
    public async Task The_watch_ends_when_the_actor_stops()
    {
        var (store, actor) = (new WatchSpy(_store), CreateTestProbe());
        store.Subscribe("", actor.Ref);
        await actor.ExpectMsgAsync<KvSubscribed>();

        Sys.Stop(actor.Ref);

        await store.Cancelled.Task.WaitAsync(Patience);
    }

    [Fact]
    public async Task A_slow_actor_has_a_bounded_mailbox_and_misses_nothing()
    {
        const int Count = 2500;
        var (seen, longest) = (new HashSet<string>(), 0);
        var slow = Sys.ActorOf(Props.Create(() => new Relay(TestActor)));
        _store.Subscribe("", slow);
        var resume = await ExpectMsgAsync<TaskCompletionSource>();
        var puts = Enumerable.Range(0, Count).Select(number => new Put(Key.FromText($"{number}"), new byte[1]));

        await _store.AskAsync(new PutMany([.. puts]));
        await AwaitConditionAsync(
            () => Task.FromResult(((ActorRefWithCell)slow).Underlying.NumberOfMessages >= 1000), Patience);
        resume.SetResult();

        while (seen.Count < Count)
        {
            var (key, waiting) = await ExpectMsgAsync<(string, int)>();
            Assert.True(seen.Add(key));
            longest = Math.Max(longest, waiting);
        }

        // One more message resumes the actor's asynchronous handler.
        Assert.InRange(longest, 999, 1001);
    }

    /// <summary>Stands still from the start of its subscription until the test resumes it.</summary>
    private sealed class Relay : ReceiveActor
    {
        public Relay(IActorRef test)
        {
            ReceiveAsync<KvSubscribed>(async _ =>
            {
                var resume = new TaskCompletionSource();
                test.Tell(resume);
                await resume.Task;
            });
            Receive<KvChange>(change => test.Tell((change.Key, ((ActorRefWithCell)Self).Underlying.NumberOfMessages)));
        }
    }

    private sealed class WatchSpy(IKvStore store) : IKvStore
    {
        public TaskCompletionSource Cancelled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            cancellation.Register(() => Cancelled.TrySetResult());
            return store.AskAsync(request, deadline, cancellation);
        }
    }
}
