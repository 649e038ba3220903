using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Checks;

/// <summary>A group's index rows are exactly those that its values name, for every copy of a shard that it has. Other
/// rows exist only while a sweep is under way.</summary>
internal static class IndexRowCheck
{
    public static void Run(ReplicaDisk disk)
    {
        var (store, owners, expected) = (disk.Store, new HashSet<IndexOwner>(), new HashSet<(IndexOwner, Key)>());
        foreach (var (shard, record) in ShardGenerations.Records(store))
        {
            var owner = new IndexOwner(shard, record.Generation, record.Restarts);
            owners.Add(owner);
            var first = StoreKeys.Value(
                StoreKeys.ValuePrefix(KeyspaceId.Default, shard, record.Generation), CollectionKeys.Space(".c"u8));
            foreach (var (key, row) in store.Scan(first, StoreKeys.EndOf(first)))
            {
                CollectionKeys.IsValue(StoreKeys.KeyOf(key).Span, out var name, out var id);
                foreach (var entry in StoredValue.Decode(ValueRow.ValueOf(row))!.LocalEntries)
                {
                    expected.Add(
                        (owner, Key.Of((byte[])[.. IndexRows.StartOf(name), .. IndexPlace.Of(entry.Span, id).Span])));
                }
            }
        }

        foreach (var (key, _) in store.Scan(StoreKeys.IndexRowsFirst, StoreKeys.IndexRowsEnd))
        {
            var (owner, place) = (IndexOwner.OfRow(key.Span), Key.Of(key[..^IndexOwner.Bytes]));
            if (owners.Contains(owner) ? !expected.Remove((owner, place)) : !store.TryGet(StoreKeys.IndexSweep, out _))
            {
                throw new PropertyViolation(
                    Property.Collection, $"{disk} has the index row {place} of {owner} without a value");
            }
        }

        if (expected.Count > 0)
        {
            throw new PropertyViolation(Property.Collection, $"{disk} lacks the index row {expected.First()}");
        }
    }
}
