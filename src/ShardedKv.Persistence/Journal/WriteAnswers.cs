using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Journal;

/// <summary>Answers <see cref="WriteMessages"/> as Akka's journal protocol requires: first for the whole request, and
/// then for each event and each deferred message in their order.</summary>
internal static class WriteAnswers
{
    /// <param name="failure">Null if the request has not failed as a whole.</param>
    /// <param name="rejections">Null or a rejection for each atomic write.</param>
    public static void Send(WriteMessages request, Exception? failure, Exception?[] rejections, IActorRef journal)
    {
        var (actor, instance) = (request.PersistentActor, request.ActorInstanceId);
        actor.Tell(
            failure is null
                ? WriteMessagesSuccessful.Instance
                : new WriteMessagesFailed(failure, rejections.Length),
            journal);
        var place = 0;
        foreach (var envelope in request.Messages)
        {
            if (envelope is not AtomicWrite write)
            {
                actor.Tell(new LoopMessageSuccess(envelope.Payload, instance), envelope.Sender);
                continue;
            }

            var rejection = failure is null ? rejections[place++] : null;
            foreach (var persistent in EventWriter.EventsOf(write))
            {
                actor.Tell(
                    failure is not null ? new WriteMessageFailure(persistent, failure, instance)
                    : rejection is not null ? new WriteMessageRejected(persistent, rejection, instance)
                    : new WriteMessageSuccess(persistent, instance),
                    persistent.Sender);
            }
        }
    }
}
