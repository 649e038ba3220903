using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Stands for the sender of an <c>Ask</c>, and has the caller's trace in its path.</summary>
/// <remarks>Akka.NET's messages have no headers, but their sender goes with them: through sharding, to other members,
/// and from <c>Persist</c> to the journal. The path is <c>/temp/sharded-kv-trace/TRACEPARENT/ASK</c>. A reply from
/// another member finds the <c>Ask</c> by that last name, so nothing is kept for it.</remarks>
internal sealed class TracedSender : MinimalActorRef
{
    private const string Name = "sharded-kv-trace";

    private static readonly ConditionalWeakTable<IActorRefProvider, Resolver> Resolvers = [];

    private readonly IInternalActorRef _ask;

    private TracedSender(IInternalActorRef ask, string trace)
    {
        _ask = ask;
        Path = Resolvers.GetOrAdd(ask.Provider, static provider => new Resolver(provider)).Path / trace / ask.Path.Name;
    }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider => _ask.Provider;

    /// <summary>Any other sender stays as it is, because an actor may compare or watch it.</summary>
    /// <param name="trace">As W3C's traceparent.</param>
    public static IActorRef? Of(IActorRef? sender, string trace) =>
        sender is IInternalActorRef ask and not TracedSender && LocalActors.IsAsk(ask)
            ? new TracedSender(ask, trace)
            : sender;

    /// <returns>Null if this sender has no trace.</returns>
    public static string? TraceOf(IActorRef? sender) =>
        sender?.Path.Parent is { Parent.Name: Name } trace ? trace.Name : null;

    /// <summary>The sender of the message that this thread's actor handles.</summary>
    public static IActorRef? OfCurrentMessage() => ActorCell.GetCurrentSenderOrNoSender();

    /// <summary>An actor that watches an <c>Ask</c> learns when it is over.</summary>
    public override void SendSystemMessage(ISystemMessage message) => _ask.SendSystemMessage(message);

    protected override void TellInternal(object message, IActorRef sender) => _ask.Tell(message, sender);

    private sealed class Resolver : MinimalActorRef
    {
        public Resolver(IActorRefProvider provider)
        {
            (Provider, Path) = (provider, provider.TempContainer.Path / Name);
            provider.RegisterTempActor(this, Path);
        }

        public override ActorPath Path { get; }

        public override IActorRefProvider Provider { get; }

        public override IActorRef GetChild(IReadOnlyList<string> name) =>
            name is [_, var ask] ? Provider.TempContainer.GetChild([ask]) : ActorRefs.Nobody;
    }
}
