// One embedded node of Kahuna, with RocksDB for its data and its log and with synced writes. The benchmark "peers"
// starts it with a data directory, and sends it orders.
using Kahuna;
using Kahuna.Shared.KeyValue;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.EndToEnd.Benchmarks.Peers;

var options = new EmbeddedKahunaOptions
{
    Storage = "rocksdb",
    StoragePath = Directory.CreateDirectory(Path.Combine(args[0], "data")).FullName,
    StorageRevision = "v1",
    WalStorage = "rocksdb",
    WalPath = Directory.CreateDirectory(Path.Combine(args[0], "log")).FullName,
    WalRevision = "v1",
    WalSyncWrites = true,
};
var value = LoadOrders.NewValue();
string[] keys = [.. Enumerable.Range(0, LoadOrders.Keys).Select(LoadOrders.KeyOf)];

await using var node = new EmbeddedKahunaNode(options, NullLoggerFactory.Instance);
await node.StartAsync();
await node.WaitForLeaderForKeyAsync(keys[0]);
await LoadOrders.ServeAsync(order => order.Operation switch
{
    "fill" => LoadOrders.FillAsync(PutAsync, reply => reply.Item1 == KeyValueResponseType.Set),
    "put" => LoadOrders.RunAsync(order, PutAsync, reply => reply.Item1 == KeyValueResponseType.Set),
    "get" => LoadOrders.RunAsync(
        order,
        key => node.Kahuna.LocateAndTryGetValue(default, keys[key], -1, default, KeyValueDurability.Persistent, default),
        reply => reply.Item1 == KeyValueResponseType.Get),
    var other => throw new InvalidOperationException($"There is no operation '{other}'."),
});

Task<(KeyValueResponseType, long, Kommander.Time.HLCTimestamp)> PutAsync(int key) => node.Kahuna.LocateAndTrySetKeyValue(
    default, keys[key], value, null, -1, KeyValueFlags.Set, 0, KeyValueDurability.Persistent, default);
