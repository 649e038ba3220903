using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using ShardedKv.Actors.Serialization;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Life;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Journals;

/// <summary>To a replica: what it wrote is durable, or the log refused it.</summary>
internal sealed record EventWritten(WriteJournal Write, LogException? Failure) : IDeadLetterSuppression;

/// <summary>
/// A replica's events, straight into the node's segmented log, in the form in which <see cref="SegmentedLogJournal"/> reads them at the replica's next start. By way of that actor each write
/// would pass three more threads.
/// </summary>
/// <param name="replica">Gets <see cref="EventWritten"/> in the order of the writes.</param>
internal sealed class ReplicaLog(SegmentedLog log, ShardedKvSerializer serializer, string persistenceId, IActorRef replica)
{
    private readonly LogTurns _turns = new(log);

    // Names this life of the replica: recovery refuses a log into which two write at once.
    private readonly string _writer = Guid.NewGuid().ToString("D");

    /// <returns>Null: the node's journal is another.</returns>
    public static ReplicaLog? Of(ExtendedActorSystem system, JournalKind kind, string persistenceId, IActorRef replica) =>
        NodeJournal.LogDirectory(system, kind) is { } directory && OpenLogs.Of(directory) is { } log
            ? new ReplicaLog(log, new ShardedKvSerializer(system), persistenceId, replica)
            : null;

    public void Write(WriteJournal write)
    {
        var head = new EventHead(serializer.Identifier, serializer.Manifest(write.Event), "", _writer, DateTime.UtcNow.Ticks).Write();
        var (body, payload) = ReplicaEventCodec.EncodeInTwo(write.Event);
        _turns.Append(
            new LogWrite(persistenceId, [new Storage.LogEvent(write.Sequence.Value, head, body) { Tail = payload }]),
            failure => replica.Tell(new EventWritten(write, failure), ActorRefs.NoSender));
    }

    /// <summary>The replica gets Akka.Persistence's answer to a deletion.</summary>
    public void Delete(JournalSequence upTo) => log.DeleteAsync(persistenceId, upTo.Value).PipeTo(
        replica, success: () => new DeleteMessagesSuccess(upTo.Value), failure: cause => new DeleteMessagesFailure(cause, upTo.Value));
}
