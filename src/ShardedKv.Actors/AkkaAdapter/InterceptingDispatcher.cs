using Akka.Actor;
using Akka.Dispatch;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>A dispatcher that lets a function handle a message on the sender's thread, in place of the actor.</summary>
/// <remarks>A mailbox could do that too, but its actor would still be scheduled for each message.</remarks>
internal sealed class InterceptingDispatcher : MessageDispatcher
{
    private readonly ExecutorService _executor;
    private readonly Func<object, IActorRef?, bool> _tryHandle;

    private InterceptingDispatcher(
        Registration registration, string id, MessageDispatcher like, ExecutorService executor,
        Func<object, IActorRef?, bool> tryHandle)
        : base(registration)
    {
        (_executor, _tryHandle, Id) = (executor, tryHandle, id);
        (Throughput, ThroughputDeadlineTime) = (like.Throughput, like.ThroughputDeadlineTime);
        ShutdownTimeout = like.ShutdownTimeout;
    }

    /// <summary>Adds such a dispatcher to an actor system.</summary>
    /// <param name="like">The dispatcher whose settings it takes.</param>
    /// <param name="tryHandle">Gets a message and its sender, on any thread. It returns false to leave
    /// the message to the actor.</param>
    public static void Register(
        ActorSystem system, string id, MessageDispatcher like, ExecutorService executor,
        Func<object, IActorRef?, bool> tryHandle) =>
        system.Dispatchers.RegisterConfigurator(id, new Registration(id, like, executor, tryHandle));

    public override void Dispatch(ActorCell cell, Envelope envelope)
    {
        if (!_tryHandle(envelope.Message, envelope.Sender))
        {
            base.Dispatch(cell, envelope);
        }
    }

    protected override void ExecuteTask(IRunnable run) => _executor.Execute(run);

    protected override void Shutdown() => _executor.Shutdown();

    private sealed class Registration : MessageDispatcherConfigurator
    {
        private readonly InterceptingDispatcher _dispatcher;

        public Registration(
            string id, MessageDispatcher like, ExecutorService executor, Func<object, IActorRef?, bool> tryHandle)
            : base(like.Configurator.Config, like.Configurator.Prerequisites) =>
            _dispatcher = new InterceptingDispatcher(this, id, like, executor, tryHandle);

        public override MessageDispatcher Dispatcher() => _dispatcher;
    }
}
