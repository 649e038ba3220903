using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using ShardedKv.Actors.Serialization;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Drivers;
using ShardedKv.Storage;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// Tells a replica that its write is durable, or that it failed if <paramref name="Failure"/> is not null.
/// </summary>
internal sealed record EventWritten(WriteJournal Write, LogException? Failure) : IDeadLetterSuppression;

/// <summary>
/// Writes a replica's events directly to the node's segmented log, in the format that <see cref="SegmentedLogJournal"/>
/// reads when the replica next starts. Going through that journal's actor would pass each write through three more
/// threads.
/// </summary>
/// <param name="replica">Receives an <see cref="EventWritten"/> for each write, in order.</param>
internal sealed class ReplicaLogWriter(
    SegmentedLog log, ShardedKvSerializer serializer, string persistenceId, IActorRef replica)
{
    private readonly GroupCommit _groupCommit = new(log);

    // Identifies this run of the replica, so that recovery can refuse a log that two instances wrote at the same time.
    private readonly string _writer = Guid.NewGuid().ToString("D");

    /// <returns>Null if the node uses another kind of journal, or its log is not open.</returns>
    public static ReplicaLogWriter? Of(
        ExtendedActorSystem system, JournalKind kind, string persistenceId, IActorRef replica) =>
        NodeJournal.LogDirectory(system, kind) is { } directory && OpenLogs.Of(directory) is { } log
            ? new ReplicaLogWriter(log, new ShardedKvSerializer(system), persistenceId, replica)
            : null;

    public void Write(WriteJournal write)
    {
        var head = new EventHead(
            serializer.Identifier, serializer.Manifest(write.Event), "", _writer, DateTime.UtcNow.Ticks).Write();
        var (body, payload) = ReplicaEventCodec.EncodeInTwo(write.Event);
        _groupCommit.Append(
            new LogWrite(
                persistenceId, [new Storage.Logs.LogEvent(write.Sequence.Value, head, body) { Tail = payload }]),
            failure => replica.Tell(new EventWritten(write, failure), ActorRefs.NoSender));
    }

    /// <summary>
    /// Deletes events up to a sequence number. The replica receives Akka.Persistence's usual success or failure
    /// message.
    /// </summary>
    public void Delete(JournalSequence upTo) => log.DeleteAsync(persistenceId, upTo.Value).PipeTo(
        replica, success: () => new DeleteMessagesSuccess(upTo.Value),
        failure: cause => new DeleteMessagesFailure(cause, upTo.Value));
}
