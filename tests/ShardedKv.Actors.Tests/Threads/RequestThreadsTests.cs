using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Dispatch;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Tests.Threads;

/// <summary>Who a request passes through takes turns on one thread.</summary>
public sealed class RequestThreadsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Fact]
    public void Actors_that_write_to_each_other_go_on_where_the_first_was_written_to()
    {
        using var system = ActorSystem.Create("threads", ShardedKvExtension.DefaultConfig());
        var seen = new ConcurrentQueue<(string Who, int Thread)>();
        var last = StartIdle(system, Props.Create(() => new Relay("last", ActorRefs.Nobody, seen)));
        var first = StartIdle(system, Props.Create(() => new Relay("first", last, seen)));

        using (RequestThreads.Begin())
        {
            first.Tell("a request");
            Assert.Empty(seen);
        }

        var here = Environment.CurrentManagedThreadId;
        Assert.Equal([("first", here), ("last", here)], seen);
    }

    [Fact]
    public async Task Nobodys_thread_is_kept_for_ever()
    {
        var (here, elsewhere) = (Environment.CurrentManagedThreadId, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        Turn again = null!;
        again = new Turn(() =>
        {
            if (Environment.CurrentManagedThreadId == here)
            {
                RequestThreads.Run(again);
            }
            else
            {
                elsewhere.TrySetResult();
            }
        });

        using (RequestThreads.Begin())
        {
            RequestThreads.Run(again);
        }

        await elsewhere.Task.WaitAsync(Patience);
    }

    [Fact]
    public async Task A_turn_that_fails_takes_none_of_the_others_along()
    {
        var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        Assert.Throws<InvalidOperationException>(() =>
        {
            using var stretch = RequestThreads.Begin();
            RequestThreads.Run(new Turn(() => throw new InvalidOperationException("a mistake")));
            RequestThreads.Run(new Turn(next.SetResult));
        });

        await next.Task.WaitAsync(Patience);
    }

    /// <summary>Starts the actor on this thread, so that its first turn has ended when this returns.</summary>
    /// <remarks><see cref="ActorSystem.ActorOf"/> starts it on another thread. Even after it has replied, its turn can
    /// still be running there, and would take the next message.</remarks>
    private static IActorRef StartIdle(ActorSystem system, Props props)
    {
        using var stretch = RequestThreads.Begin();
        var guardian = (ActorRefWithCell)((ExtendedActorSystem)system).Guardian;
        return ((ActorCell)guardian.Underlying).ActorOf(props.OnRequestThreads());
    }

    private sealed class Relay(string name, IActorRef next, ConcurrentQueue<(string Who, int Thread)> seen) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            seen.Enqueue((name, Environment.CurrentManagedThreadId));
            next.Tell(message);
        }
    }

    private sealed class Turn(Action act) : IRunnable
    {
        public void Run() => act();

        public void Execute() => act();
    }
}
