using System.Buffers.Binary;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Identifies the copy of a shard from whose value an index row was derived. It forms the end of the row's
/// key.</summary>
/// <param name="Restarts">As <see cref="ShardRecord.Restarts"/>.</param>
internal readonly record struct IndexOwner(ShardId Shard, ConfigNumber Generation, int Restarts)
{
    public const int Bytes = sizeof(int) + sizeof(long) + sizeof(int);

    public static IndexOwner OfRow(ReadOnlySpan<byte> key) => new(
        new(BinaryPrimitives.ReadInt32BigEndian(key[^Bytes..])),
        new(BinaryPrimitives.ReadInt64BigEndian(key[^(Bytes - sizeof(int))..])),
        BinaryPrimitives.ReadInt32BigEndian(key[^sizeof(int)..]));

    public void WriteToRow(Span<byte> key)
    {
        BinaryPrimitives.WriteInt32BigEndian(key[^Bytes..], Shard.Value);
        BinaryPrimitives.WriteInt64BigEndian(key[^(Bytes - sizeof(int))..], Generation.Value);
        BinaryPrimitives.WriteInt32BigEndian(key[^sizeof(int)..], Restarts);
    }
}

/// <summary>Maintains a group's index rows: one for each local index entry of each collection value that the group
/// stores.</summary>
/// <remarks>
/// <para>The rows are derived from the values alone, and change in the same batch. Shard moves and backups leave them
/// out, and their targets derive them again. Every write of a value's row has to call <c>Change</c>.</para>
/// <para>A row's key consists of the collection's name, the index's number, the <see cref="IndexPlace"/> and the
/// <see cref="IndexOwner"/>. So the entries of all shards are in one order, and a lookup needs one seek for each group.
/// If they were stored among each shard's own keys, they would be deleted with the shard for free, but ten results
/// would take 64 seeks. The price is that <see cref="IndexSweep"/> has to remove them.</para>
/// <para>A row has no copy of its value. With two indexes, copies would take 2.5 times the disk space, and would speed
/// up only the lookups of collections that are larger than the cache.</para>
/// </remarks>
internal static class IndexRows
{
    private static readonly byte[] Row = [1];

    /// <summary>Returns the common prefix of the keys of a collection's index rows.</summary>
    public static byte[] StartOf(ReadOnlySpan<byte> name) =>
        [.. StoreKeys.IndexRowsFirst, .. name, CollectionKeys.NameEnd];

    /// <summary>Updates the index rows for a change of a collection's value.</summary>
    /// <param name="old">The row that is replaced; null if there is none.</param>
    public static void Change(
        ReadOnlySpan<byte> key, ReadOnlyMemory<byte>? old, byte[]? row, IndexOwner owner, ApplyScope scope)
    {
        _ = CollectionKeys.IsValue(key, out var name, out var id);
        var before = old is { } replaced ? EntriesOf(key, ValueRow.ValueOf(replaced)) : [];
        var after = row is null ? [] : EntriesOf(key, ValueRow.ValueOf(row));
        foreach (var entry in before)
        {
            if (!after.Contains(entry))
            {
                var gone = KeyOf(name, entry, id, owner);
                scope.CacheExistingRow(gone, Row);
                scope.Batch.Delete(gone);
            }
        }

        foreach (var entry in after)
        {
            if (!before.Contains(entry))
            {
                scope.PutNew(KeyOf(name, entry, id, owner), Row);
                if (StoredValue.NumberOf(entry) == Coverage.Index)
                {
                    scope.Coverages?.Adding(name, entry.Span[sizeof(int)..], scope.Batch.Applied.Index);
                }
            }
        }
    }

    /// <summary>Returns a value's local index entries, except those that no lookup could name. Clients never write such
    /// entries.</summary>
    public static List<Key> EntriesOf(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        List<Key> entries = [];
        foreach (var entry in StoredValue.WithLocalEntries(key, value)?.LocalEntries ?? [])
        {
            if (LookupRange.CanName(key, entry))
            {
                entries.Add(entry);
            }
        }

        return entries;
    }

    private static byte[] KeyOf(ReadOnlySpan<byte> name, Key entry, ReadOnlySpan<byte> id, IndexOwner owner)
    {
        var start = StoreKeys.IndexRowsFirst.Length + name.Length + 1;
        var key = new byte[start + entry.Span.Length + id.Length + IndexPlace.ExtraBytes + IndexOwner.Bytes];
        StoreKeys.IndexRowsFirst.CopyTo(key, 0);
        name.CopyTo(key.AsSpan(StoreKeys.IndexRowsFirst.Length));
        key[start - 1] = CollectionKeys.NameEnd;
        IndexPlace.Write(entry.Span, id, key.AsSpan(start));
        owner.WriteToRow(key);
        return key;
    }
}
