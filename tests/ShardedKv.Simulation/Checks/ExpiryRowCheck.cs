using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Checks;

/// <summary>A shard's expiry index names exactly the values that expire, however those have arrived. Otherwise an
/// expired value would take its space for ever.</summary>
internal static class ExpiryRowCheck
{
    public static void Ended(ReplicaDisk disk)
    {
        foreach (var (shard, record) in ShardGenerations.Records(disk.Store))
        {
            var values = StoreKeys.ValuePrefix(KeyspaceId.Default, shard, record.Generation);
            var index = StoreKeys.ExpiryPrefix(KeyspaceId.Default, shard, record.Generation);
            var expiring = disk.Store.Scan(values, StoreKeys.EndOf(values))
                .Select(row => (Key.Of(StoreKeys.KeyOf(row.Key)), Time: ValueRow.ExpiryOf(row.Value)))
                .Where(row => row.Time is not null).ToHashSet();
            var indexed = disk.Store.Scan(index, StoreKeys.EndOf(index)).Select(row =>
                (Key.Of(StoreKeys.ExpiringKeyOf(row.Key)), (LogTime?)StoreKeys.ExpiryTimeOf(row.Key.Span)));
            if (!expiring.SetEquals(indexed))
            {
                throw new PropertyViolation(
                    Property.Expiry, $"{disk} has an expiry index of {shard} that differs from its values");
            }
        }
    }
}
