using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Typed;

namespace ShardedKv.Actors.Traces;

/// <summary>Gives each <c>Ask</c> the trace of its caller. Only a mailbox sees a message on the caller's thread.
/// </summary>
internal sealed class TracingMailbox(Akka.Actor.Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    /// <summary>Its section in reference.conf.</summary>
    public const string Id = "sharded-kv.tracing-mailbox";

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new Messages();

    private sealed class Messages : IMessageQueue
    {
        private readonly UnboundedMessageQueue _queue = new();

        public bool HasMessages => _queue.HasMessages;

        public int Count => _queue.Count;

        public void Enqueue(IActorRef receiver, Envelope envelope) => _queue.Enqueue(
            receiver,
            CallSpans.Current is { } trace ? new(envelope.Message, TracedSender.Of(envelope.Sender, trace)) : envelope);

        public bool TryDequeue(out Envelope envelope) => _queue.TryDequeue(out envelope);

        public void CleanUp(IActorRef owner, IMessageQueue deadletters) => _queue.CleanUp(owner, deadletters);
    }
}
