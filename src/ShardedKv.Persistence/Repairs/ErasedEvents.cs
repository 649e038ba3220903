using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Repairs;

/// <summary>Tells an import which of its events the journal has had before an erasure, so that projections do not count
/// them twice.</summary>
/// <remarks>An erasure leaves neither the ID nor its events, but only an <see cref="ErasureMark"/> under a short hash
/// that other IDs share. So all events up to the highest number of those marks count as old ones. That is known to be
/// right if the checksum of the newest mark matches. Otherwise the projections warn.</remarks>
/// <param name="newestLast">The highest sequence number at the erasure that has left <paramref name="newest"/>.</param>
/// <param name="last">The highest one of all marks.</param>
internal sealed class ErasedEvents(IndexKeys keys, ErasureMark newest, long newestLast, long last)
{
    private readonly EventLists _lists = new(keys);
    private long _checksum;

    /// <summary>The highest sequence number of the events that come back.</summary>
    public long Last => last;

    /// <returns>Null if no such ID was ever erased.</returns>
    public static async Task<ErasedEvents?> FindAsync(StoreCalls store, JournalKeys keys, EntityKeys entity)
    {
        ScannedRow? newest = null;
        var last = 0L;
        await foreach (var row in store.PagesAsync(new Scan(entity.Erasures.Between(1, EntityHead.LifeMin - 1)))
            .SelectMany(rows => rows).ConfigureAwait(false))
        {
            (newest, last) = (newest?.Revision > row.Revision ? newest : row, NumberedKeys.NumberOf(row.Key));
        }

        if (newest is not { } found || !store.Level.HasLives)
        {
            return null;
        }

        // An empty mark does not say when it was made, so every read model that exists may have had the events.
        var mark = ErasureMark.Parser.ParseFrom(found.Value.Span);
        mark.Time ??= new()
        {
            Revision = await store.ShardRevisionAsync(keys.Index.State).ConfigureAwait(false),
            Offset = long.MaxValue,
        };
        return new(keys.Index, mark, NumberedKeys.NumberOf(found.Key), last);
    }

    /// <summary>The checksum of some events is the sum of these. Each covers its writer's random ID and its time, so it
    /// cannot confirm a guess about what was erased.</summary>
    public static long ChecksumOf(NumberedEvent one) => BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData([
        .. JournalKeys.BytesOf(one.SequenceNr),
        .. new StoredEvent(one.Event) { Erased = null, Trace = "" }.ToByteArray(),
    ]));

    /// <summary>Marks an event if it comes back. Call it for all events of the new history, also for those that are
    /// stored already.</summary>
    public void Recognize(NumberedEvent one)
    {
        one.Event.Erased = one.SequenceNr <= last ? newest.Time : null;
        _lists.Add(one.Event);
        _checksum = unchecked(
            _checksum + (one.SequenceNr >= newest.First && one.SequenceNr <= newestLast ? ChecksumOf(one) : 0));
    }

    /// <summary>Has the projections warn, unless they are known to have had exactly the marked events.</summary>
    /// <param name="highest">That of the new history.</param>
    /// <returns>Whether the events may differ.</returns>
    public async Task<bool> WarnIfDifferentAsync(StoreCalls store, long highest)
    {
        var mayDiffer = newest.First == 0 || newest.Checksum != _checksum || Math.Min(highest, last) != newestLast;
        var marks = newest.Lists.Count > 0 && last == newestLast && _lists.Hashes is [_, ..] lists
            ? lists.Union(newest.Lists).Select(keys.DiffersIn)
            : [keys.Differs];
        await Task.WhenAll(marks.Where(_ => mayDiffer).Select(mark => store.RaiseAsync(mark, newest.Time.Revision)))
            .ConfigureAwait(false);
        return mayDiffer;
    }
}
