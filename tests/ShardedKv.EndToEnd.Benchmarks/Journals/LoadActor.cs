using System.Buffers.Binary;
using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>A persistent actor whose events have 100 bytes, and begin with the time at which they were persisted.
/// </summary>
internal sealed class LoadActor : ReceivePersistentActor
{
    private const int EventBytes = 100;

    public LoadActor(string id, string journal)
    {
        (PersistenceId, JournalPluginId, SnapshotPluginId) = (id, journal, "akka.persistence.no-snapshot-store");
        RecoverAny(_ => { });
        Command<PersistOne>(one => Persist(one.Tag is null ? (object)NewEvent() : new Tagged(NewEvent(), [one.Tag]), _ => Answer()));
        Command<PersistBatch>(batch =>
        {
            var events = Enumerable.Range(0, batch.Count)
                .Select(_ => batch.Tag is null ? (object)NewEvent() : new Tagged(NewEvent(), [batch.Tag]));
            PersistAll(events, _ => { });
            DeferAsync(batch, _ => Answer());
        });
        Command<PersistMany>(many =>
        {
#pragma warning disable AK1006 // Separate calls of PersistAsync are what is measured.
            for (var left = many.Count; left > 0; left--)
            {
                PersistAsync(NewEvent(), _ => { });
            }
#pragma warning restore AK1006

            DeferAsync(many, _ => Answer());
        });
    }

    public override string PersistenceId { get; }

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    public static TimeSpan AgeOf(object stored) => Stopwatch.GetElapsedTime(BinaryPrimitives.ReadInt64BigEndian((byte[])stored));

    private static byte[] NewEvent()
    {
        var bytes = new byte[EventBytes];
        Random.Shared.NextBytes(bytes);
        BinaryPrimitives.WriteInt64BigEndian(bytes, Stopwatch.GetTimestamp());
        return bytes;
    }

    private void Answer() => Sender.Tell(LastSequenceNr);

    /// <summary>Is answered with the last sequence number.</summary>
    internal sealed record PersistOne(string? Tag = null);

    /// <summary>Is answered with the last sequence number.</summary>
    internal sealed record PersistMany(int Count);

    /// <summary>One atomic write, which is answered with the last sequence number.</summary>
    internal sealed record PersistBatch(int Count, string? Tag);
}
