using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>The <see cref="TracingMailbox"/> of actors that have a stash, as all persistent ones do. It also knows
/// which trace waits for its actor's recovery.</summary>
internal sealed class TracingStashMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedDequeMessageQueue>
{
    /// <summary>The parent calls it, while it handles the message for which it starts the actor.</summary>
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Messages
    {
        FirstTrace = CallSpans.Source.HasListeners() ? TracedSender.TraceOf(TracedSender.OfCurrentMessage()) : null,
    };

    /// <summary>The trace that has started this actor, or else the first one that has asked it something. Only the
    /// first call returns it, because it has nothing to do with a restart.</summary>
    /// <returns>As W3C's traceparent; null if there is none.</returns>
    public static string? TakeFirstTrace(IActorRef actor) =>
        actor is ActorRefWithCell { Underlying: ActorCell { Mailbox.MessageQueue: Messages messages } }
        && Interlocked.Exchange(ref messages.FirstTrace, "") is [_, ..] trace ? trace : null;

    private sealed class Messages : UnboundedDequeMessageQueue, IMessageQueue
    {
        /// <summary>Empty once it has been taken.</summary>
        public string? FirstTrace;

        void IMessageQueue.Enqueue(IActorRef receiver, Envelope envelope)
        {
            envelope = TracingMailbox.Traced(envelope);
            if (FirstTrace is null && CallSpans.Source.HasListeners())
            {
                Interlocked.CompareExchange(ref FirstTrace, TracedSender.TraceOf(envelope.Sender), null);
            }

            Enqueue(receiver, envelope);
        }
    }
}
