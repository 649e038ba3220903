using Akka.Persistence;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Snapshots;

/// <param name="Timestamp">In ticks.</param>
internal sealed record StoredSnapshot(long SequenceNr, long Timestamp, PayloadType Type, byte[] Bytes);

/// <summary>Reads and writes the snapshots of one persistence ID.</summary>
internal sealed class SnapshotRows(StoreCalls store, EntityKeys entity)
{
    private const int PageRowsMax = 200;

    /// <summary>Only other processes that write the same snapshots cause a further attempt.</summary>
    private const int AttemptsMax = 100;

    /// <summary>Yields all snapshots, and holds one at a time. It leaves out those that are deleted meanwhile.
    /// </summary>
    public async IAsyncEnumerable<StoredSnapshot> AllAsync(bool newestFirst)
    {
        var scan = new Scan(entity.Snapshots.All) { Descending = newestFirst, Content = ScanContent.Keys };
        await foreach (var row in store.PagesAsync(scan).SelectMany(rows => rows).ConfigureAwait(false))
        {
            var number = NumberedKeys.NumberOf(row.Key);
            if (await NewestAsync(new(number, DateTime.MaxValue, number)).ConfigureAwait(false) is { } snapshot)
            {
                yield return snapshot;
            }
        }
    }

    /// <returns>Null if none matches.</returns>
    public async Task<StoredSnapshot?> NewestAsync(SnapshotSelectionCriteria criteria)
    {
        // The first one nearly always matches, and the others may be large.
        for (var scan = ScanOf(criteria) with { Limit = 1 }; ;)
        {
            var page = await store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);
            foreach (var stored in page.Rows)
            {
                var row = SnapshotRow.Parser.ParseFrom(stored.Value.Span);
                if (Matches(criteria, stored.Key, row))
                {
                    return await ContentOfAsync(row).ConfigureAwait(false) is { } bytes
                        ? new StoredSnapshot(NumberedKeys.NumberOf(stored.Key), row.Timestamp, row.Type, bytes)
                        : await AfterReplacementAsync(criteria, stored).ConfigureAwait(false);
                }
            }

            if (page.Next is null)
            {
                return null;
            }

            scan = scan with { After = page.Next, Limit = PageRowsMax };
        }
    }

    /// <param name="isImported">It does not come from an actor, which could have outlived an erasure.</param>
    public async Task SaveAsync(StoredSnapshot snapshot, int inlineBytesMax, bool isImported = false)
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

        var (key, value) = (entity.Snapshots[snapshot.SequenceNr], row.ToByteArray());
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var found = await store.GetManyAsync([key, entity.Head]).ConfigureAwait(false);
            var (before, head) = (found[0], found[1]);
            if (before is not null && before.Value.Span.SequenceEqual(value))
            {
                return;
            }

            var highest = head is null ? 0 : JournalKeys.NumberOf(head.Value.Span);
            var known = isImported ? 0 : snapshot.SequenceNr;
            if (await ErasureCheck.RefusalAsync(store, entity, highest, known).ConfigureAwait(false) is { } erased)
            {
                throw erased;
            }

            var transaction = new JournalTransaction(entity.Partition);
            transaction.Expect(StoreCalls.Unchanged(key, before?.Revision));
            transaction.Put(key, value, BlobOf(row));
            if (before is not null && BlobOf(SnapshotRow.Parser.ParseFrom(before.Value.Span)) is { } replaced)
            {
                transaction.Delete(replaced);
            }

            if (head is null)
            {
                transaction.AddNewId(entity);
            }
            else
            {
                transaction.Expect(new Compare(entity.Head, new IfPresent()));
            }

            if (await store.ExpectAsync<TransactionDone>(transaction.Build()).ConfigureAwait(false) is { Conflict: null })
            {
                return;
            }
        }

        throw Contended();
    }

    public async Task DeleteAsync(SnapshotSelectionCriteria criteria)
    {
        var conflicts = 0;
        for (var scan = ScanOf(criteria); conflicts < AttemptsMax;)
        {
            var page = await store.ExpectAsync<Scanned>(scan).ConfigureAwait(false);
            var (comparisons, deletes) = (new List<Compare>(), new List<KvRequest>());
            foreach (var stored in page.Rows)
            {
                var row = SnapshotRow.Parser.ParseFrom(stored.Value.Span);
                if (Matches(criteria, stored.Key, row))
                {
                    comparisons.Add(StoreCalls.Unchanged(stored.Key, stored.Revision));
                    deletes.AddRange(new[] { stored.Key, BlobOf(row) }.OfType<Key>().Select(key => new Delete(key)));
                }
            }

            if (deletes.Count > 0 && !await store.CommitAsync(comparisons, deletes).ConfigureAwait(false))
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

        throw Contended();
    }

    private static bool Matches(SnapshotSelectionCriteria criteria, Key key, SnapshotRow row) =>
        NumberedKeys.NumberOf(key) is var number && number >= criteria.MinSequenceNr && number <= criteria.MaxSequenceNr
        && row.Timestamp >= (criteria.MinTimestamp?.Ticks ?? 0) && row.Timestamp <= criteria.MaxTimeStamp.Ticks;

    private Scan ScanOf(SnapshotSelectionCriteria criteria) =>
        new(entity.Snapshots.Between(Math.Min(criteria.MinSequenceNr, criteria.MaxSequenceNr), Math.Max(0, criteria.MaxSequenceNr)))
        {
            Descending = true,
            Limit = PageRowsMax,
        };

    private Key? BlobOf(SnapshotRow row) => row.HasBlob ? entity.Partition.Blob(row.Blob.Span) : null;

    private async Task<byte[]?> ContentOfAsync(SnapshotRow row) => BlobOf(row) is { } blob
        ? await Blobs.DownloadAsync(store, entity.Partition, blob).ConfigureAwait(false)
        : row.Inline.ToByteArray();

    /// <summary>Starts again if the snapshot's content is gone because another process has replaced or deleted it.
    /// </summary>
    private async Task<StoredSnapshot?> AfterReplacementAsync(SnapshotSelectionCriteria criteria, ScannedRow read) =>
        (await store.GetAsync(read.Key).ConfigureAwait(false))?.Revision != read.Revision
            ? await NewestAsync(criteria).ConfigureAwait(false)
            : throw new KvPersistenceException(
                $"The large value that holds snapshot {NumberedKeys.NumberOf(read.Key)} of '{entity.Id}' is missing "
                + "from the store.");

    private KvPersistenceException Contended() =>
        new($"Cannot change the snapshots of '{entity.Id}', because another process keeps changing them.");
}
