using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Entities;

/// <summary>Decides the writes of one <see cref="EntityBatch"/>, and derives the heads and the outbox from them.
/// </summary>
/// <remarks>
/// Every check of a write comes before its first change, so one that is refused leaves nothing behind:
/// <list type="number">
/// <item>Its keys and values are within the cluster's limits.</item>
/// <item>Its writer belongs to the entity's present life.</item>
/// <item>If its last row is stored already, it is a repeat, and succeeds without a change.</item>
/// <item>Its writer knows of all stored events, and names the upload that it replaces.</item>
/// <item>Its uploads are there.</item>
/// </list>
/// </remarks>
/// <param name="rewoundAt">See <see cref="EntityFence.Admits"/>.</param>
internal sealed class EntityRules(IEntityRows rows, StoreLimits limits, Revision rewoundAt)
{
    /// <param name="announcing">The partition whose outbox gets the pointers.</param>
    /// <param name="partitions">The partition of each write. Null if all are in <paramref name="announcing"/>.</param>
    /// <returns>The writes that were refused.</returns>
    public IReadOnlyList<EntityRefusal> Apply(
        EntityBatch batch, PartitionLayout announcing, IReadOnlyList<PartitionLayout>? partitions = null)
    {
        var outbox = new OutboxWriter(rows, batch, announcing, limits.ValueBytesMax);
        List<EntityRefusal>? refusals = null;
        for (var (place, row) = (0, 0); place < batch.Writes.Length; row += batch.Writes[place++].Rows.Length)
        {
            if (Apply(batch.Writes[place], partitions?[place] ?? announcing, outbox, row) is { } refusal)
            {
                (refusals ??= []).Add(refusal with { Place = place });
            }
        }

        outbox.End();
        return refusals ?? (IReadOnlyList<EntityRefusal>)[];
    }

    private static byte[] KeyOf(EntityWrite write, in EntityRow row, PartitionLayout partition) =>
        write.Change == EntityChange.Events
            ? partition.Events(write.Id.Span, row.Number)
            : partition.Snapshot(write.Id.Span, row.Number);

    private EntityRefusal? Apply(EntityWrite write, PartitionLayout partition, OutboxWriter outbox, int firstRow)
    {
        if (FaultOf(write, partition) is { } fault)
        {
            return new(0, fault, null);
        }

        var headKey = partition.Head(write.Id.Span);
        var exists = rows.TryGet(headKey, out var stored);
        var head = exists ? EntityHead.Decode(stored.Span) : null;
        if (exists && head is null)
        {
            return new(0, RefusalCause.Malformed, null);
        }

        if (IsFenced(write, head, partition))
        {
            return new(0, RefusalCause.Fenced, head?.Highest);
        }

        var isBehind = write.Change is EntityChange.Events or EntityChange.Highest && head?.Highest > write.Known;
        var replaced = isBehind || write.Change == EntityChange.Snapshot ? StoredRowOf(write, partition) : null;
        if (IsRepeat(write, head, replaced) || (write.Change == EntityChange.Life && head is null))
        {
            return null;
        }

        if (isBehind)
        {
            return new(0, RefusalCause.Behind, head?.Highest);
        }

        var blob = (replaced is { } snapshot ? StoredRows.BlobOf(snapshot) : null).GetValueOrDefault();
        if (!blob.IsEmpty && !blob.Span.SequenceEqual(write.ReplacedBlob.Span))
        {
            return new(0, RefusalCause.ReplacesBlob, head?.Highest) { Blob = blob.ToArray() };
        }

        if (!HasUploads(write, partition))
        {
            return new(0, RefusalCause.BlobMissing, head?.Highest);
        }

        PutHead(write, partition, headKey, head);
        PutRows(write, partition, outbox, firstRow, isNewId: head is null);
        if (!blob.IsEmpty)
        {
            rows.Delete(partition.Blob(blob.Span));
        }

        return null;
    }

    private RefusalCause? FaultOf(EntityWrite write, PartitionLayout partition)
    {
        if (partition.KeyBytesOf(write.Id.Length) > limits.KeyBytesMax)
        {
            return RefusalCause.KeyTooLong;
        }

        foreach (ref readonly var row in write.Rows.AsSpan())
        {
            if (StoredRows.TagsOf(row.Pointer) is not { } tags || ObjectHead.IsHead(row.Value.Span))
            {
                return RefusalCause.Malformed;
            }

            var announced = OutboxLoad.Of(write.Id.Length, row.Pointer.Length, tags).Bytes;
            if (Math.Max(row.Value.Length, announced) > limits.ValueBytesMax)
            {
                return RefusalCause.ValueTooLong;
            }
        }

        return null;
    }

    private bool IsFenced(EntityWrite write, EntityHead? head, PartitionLayout partition)
    {
        if (write is { Ends: { } ended, Life: not 0 } && head is { Life: var life } && life != ended
            && life != write.Life)
        {
            return true;
        }

        // The repeat of a first write finds no head after an erasure, and must not begin the same life again.
        if (write.Fence is { } fence)
        {
            return !fence.Admits(head, rewoundAt) || (head is null && fence.Life != 0 && HasEnded(fence.Life));
        }

        // A writer without a fence is recognized by the number at which the entity was erased.
        return (head?.Highest ?? 0) < write.Known && HasEnded(write.Known);

        bool HasEnded(long mark) => rows.TryGet(partition.Ended(write.Id.Span, mark), out _);
    }

    /// <returns>The stored row that has the key of the write's last one, if there is any.</returns>
    private ReadOnlyMemory<byte>? StoredRowOf(EntityWrite write, PartitionLayout partition) =>
        write.Change != EntityChange.Highest && rows.TryGet(KeyOf(write, write.Rows[^1], partition), out var value)
            ? value
            : default(ReadOnlyMemory<byte>?);

    /// <summary>A row of events has a stamp, so only the very same write can have stored an equal one.</summary>
    private static bool IsRepeat(EntityWrite write, EntityHead? head, ReadOnlyMemory<byte>? stored) =>
        head is { } found && found.Life == LifeAfter(write, found)
        && (write.Change == EntityChange.Highest
            ? found.Highest == write.Rows[0].Number
            : stored?.Span.SequenceEqual(write.Rows[^1].Value.Span) == true);

    private static long LifeAfter(EntityWrite write, EntityHead? head) =>
        head is not { } found || write is { Ends: not null, Life: not 0 } ? write.Life : found.Life;

    private bool HasUploads(EntityWrite write, PartitionLayout partition)
    {
        foreach (ref readonly var row in write.Rows.AsSpan())
        {
            if (!row.Blob.IsEmpty && !rows.HasUpload(partition.Blob(row.Blob.Span)))
            {
                return false;
            }
        }

        return true;
    }

    private void PutHead(EntityWrite write, PartitionLayout partition, byte[] key, EntityHead? head)
    {
        var raises = write.Change is EntityChange.Events or EntityChange.Highest;
        var next = new EntityHead(LifeAfter(write, head), raises ? write.Rows[^1].Number : head?.Highest ?? 0);
        if (next != head)
        {
            rows.Put(key, next.Encode());
        }

        if (head is { Life: not 0 and var ended } && ended != next.Life)
        {
            rows.Put(partition.Ended(write.Id.Span, ended), default);
        }
    }

    private void PutRows(EntityWrite write, PartitionLayout partition, OutboxWriter outbox, int firstRow, bool isNewId)
    {
        for (var place = 0; place < write.Rows.Length; place++)
        {
            ref readonly var row = ref write.Rows[place];
            var hasEvents = write.Change == EntityChange.Events;
            if (hasEvents || isNewId)
            {
                outbox.Announce(write.Id, hasEvents ? row.Pointer : default, isNewId && place == 0, firstRow + place);
            }

            if (write.Change != EntityChange.Highest)
            {
                rows.Put(KeyOf(write, row, partition), row.Value);
            }

            if (!row.Blob.IsEmpty)
            {
                rows.KeepUpload(partition.Blob(row.Blob.Span));
            }
        }
    }
}
