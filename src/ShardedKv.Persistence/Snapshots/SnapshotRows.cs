using Akka.Persistence;
using Google.Protobuf;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Snapshots;

/// <param name="Timestamp">In ticks.</param>
internal sealed record StoredSnapshot(long SequenceNr, long Timestamp, PayloadType Type, byte[] Bytes);

/// <summary>Reads, encodes and deletes the snapshots of one persistence ID.</summary>
internal sealed class SnapshotRows(StoreCalls store, EntityKeys entity)
{
    private const int PageRowsMax = 200;

    /// <summary>Only other processes that write the same snapshots cause a further attempt.</summary>
    private const int AttemptsMax = 100;

    public static SnapshotBounds BoundsOf(SnapshotSelectionCriteria criteria) => new(
        criteria.MinSequenceNr, criteria.MaxSequenceNr, criteria.MinTimestamp?.Ticks ?? 0, criteria.MaxTimeStamp.Ticks);

    /// <summary>Yields all snapshots, the oldest first, and holds one at a time. It leaves out those that are deleted
    /// meanwhile.</summary>
    public async IAsyncEnumerable<StoredSnapshot> AllAsync()
    {
        var scan = new Scan(entity.Snapshots.All) { Content = ScanContent.Keys };
        await foreach (var key in store.PagesAsync(scan).SelectMany(rows => rows).Select(row => row.Key)
            .ConfigureAwait(false))
        {
            while (await store.GetAsync(key).ConfigureAwait(false) is { } found)
            {
                if (await ReadAsync(new(NumberedKeys.NumberOf(key), found.Value)).ConfigureAwait(false) is { } snapshot)
                {
                    yield return snapshot;
                    break;
                }
            }
        }
    }

    /// <returns>Null if its content is gone, because another process has replaced or deleted the row.</returns>
    public async ValueTask<StoredSnapshot?> ReadAsync(EntityRow stored)
    {
        var row = SnapshotRow.Parser.ParseFrom(stored.Value.Span);
        var content = BlobOf(row) is { } blob
            ? await Blobs.DownloadAsync(store, entity.Partition, blob).ConfigureAwait(false)
            : Payloads.ArrayOf(row.Inline);
        if (content is not null)
        {
            return new StoredSnapshot(stored.Number, row.Timestamp, row.Type, content);
        }

        var now = await store.GetAsync(entity.Snapshots[stored.Number]).ConfigureAwait(false);
        return now is null || !now.Value.Span.SequenceEqual(stored.Value.Span)
            ? null
            : throw new KvPersistenceException(
                $"The large value that holds snapshot {stored.Number} of '{entity.Id}' is missing from the store.");
    }

    /// <summary>Encodes a snapshot, and uploads it if it is large.</summary>
    public async ValueTask<PreparedWrite> PrepareAsync(StoredSnapshot snapshot, int inlineBytesMax, Author author)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(snapshot.SequenceNr);
        var row = new SnapshotRow { Timestamp = snapshot.Timestamp, Type = snapshot.Type };
        if (snapshot.Bytes.Length > inlineBytesMax)
        {
            row.Blob = await Blobs.UploadAsync(store, entity.Partition, snapshot.Bytes).ConfigureAwait(false);
        }
        else
        {
            row.Inline = UnsafeByteOperations.UnsafeWrap(snapshot.Bytes);
        }

        // An import brings snapshots before their events, and has not outlived an erasure for that.
        var known = author.Ends is null ? snapshot.SequenceNr : 0;
        var encoded = new EntityRow(snapshot.SequenceNr, row.ToByteArray()) { Blob = row.Blob.Memory };
        return PreparedWrite.Of(EntityChange.Snapshot, entity, encoded, author, known);
    }

    /// <param name="fence">Null for a sender that has not recovered the entity.</param>
    public async Task DeleteAsync(SnapshotSelectionCriteria criteria, EntityFence? fence = null)
    {
        var (conflicts, bounds) = (0, BoundsOf(criteria));
        var range = entity.Snapshots.Between(
            Math.Min(bounds.FirstNumber, bounds.LastNumber), Math.Max(0, bounds.LastNumber));
        for (var scan = new Scan(range) { Descending = true, Limit = PageRowsMax }; conflicts < AttemptsMax;)
        {
            var page = await store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);
            var transaction = new FencedTransaction(store, entity, fence);
            foreach (var stored in page.Rows)
            {
                var (number, row) =
                    (NumberedKeys.NumberOf(stored.Key), SnapshotRow.Parser.ParseFrom(stored.Value.Span));
                if (number >= bounds.FirstNumber && number <= bounds.LastNumber && bounds.HasTime(row.Timestamp))
                {
                    transaction.If.Add(StoreCalls.Unchanged(stored.Key, stored.Revision));
                    transaction.Then.AddRange(
                        new[] { stored.Key, BlobOf(row) }.OfType<Key>().Select(key => new Delete(key)));
                }
            }

            if (transaction.Then.Count > 0 && !await transaction.CommitAsync().ConfigureAwait(false))
            {
                conflicts++;
            }
            else if (page.Next is null)
            {
                return;
            }
            else
            {
                scan = scan with { After = page.Next };
            }
        }

        throw Refusals.Contended(entity.Id);
    }

    private Key? BlobOf(SnapshotRow row) => row.HasBlob ? entity.Partition.Blob(row.Blob.Span) : null;
}
