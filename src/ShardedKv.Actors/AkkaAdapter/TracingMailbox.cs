using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>Akka.NET's default mailbox, which also gives each <c>Ask</c> the trace of its caller. It does nothing more
/// while nobody listens to the store's spans.</summary>
/// <remarks>Only a mailbox sees a message on the caller's thread. Any actor can be the first on the way to a persistent
/// one, so the journal's settings make this the default.</remarks>
internal sealed class TracingMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Messages();

    public static Envelope Traced(Envelope envelope) =>
        CallSpans.Current is { } trace ? new(envelope.Message, TracedSender.Of(envelope.Sender, trace)) : envelope;

    private sealed class Messages : UnboundedMessageQueue, IMessageQueue
    {
        void IMessageQueue.Enqueue(IActorRef receiver, Envelope envelope) => Enqueue(receiver, Traced(envelope));
    }
}
