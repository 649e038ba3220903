using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Records the source groups that this group must still tell to delete a shard, because it has installed that
/// shard.</summary>
/// <remarks>Each duty is stored as a row of its own (CollectDutyRow in store.proto). It must outlive the shard's
/// generation, because the group may give the shard away again before the source has answered.</remarks>
internal sealed class CollectDuties
{
    private readonly SortedDictionary<(ShardId Shard, ConfigNumber Number), GroupId> duties = [];

    public static CollectDuties Load(IStoreSnapshot snapshot)
    {
        var loaded = new CollectDuties();
        foreach (var (key, row) in snapshot.Scan(StoreKeys.DutiesFirst, StoreKeys.DutiesEnd))
        {
            var message = Messages.Parse(CollectDutyRow.Parser, row);
            Messages.CheckFormat(message.Format, "a duty to collect");
            loaded.duties.Add(StoreKeys.DutyOf(key.Span), new GroupId(message.Group));
        }

        return loaded;
    }

    public ImmutableArray<CollectDuty> All() =>
        [.. duties.Select(duty => new CollectDuty(duty.Key.Shard, duty.Key.Number, duty.Value))];

    public void Add(ShardId shard, ConfigNumber number, GroupId to, StoreBatch batch)
    {
        duties.Add((shard, number), to);
        var key = StoreKeys.Duty(KeyspaceId.Default, shard, number);
        batch.Put(key, new CollectDutyRow { Format = 1, Group = to.Value }.ToByteArray());
    }

    /// <returns>False if there is no such duty.</returns>
    public bool Remove(ShardId shard, ConfigNumber number, StoreBatch batch)
    {
        if (!duties.Remove((shard, number)))
        {
            return false;
        }

        batch.Delete(StoreKeys.Duty(KeyspaceId.Default, shard, number));
        return true;
    }
}
