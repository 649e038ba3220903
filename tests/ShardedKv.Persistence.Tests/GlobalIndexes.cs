using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Tests;

/// <summary>Makes collections with global indexes, which only stored data and backups have otherwise.</summary>
internal static class GlobalIndexes
{
    /// <summary>Stores an existing collection in format 1. Nobody may use it meanwhile.</summary>
    public static async Task GiveAsync(IKvStore store, string name)
    {
        var collection = new CollectionStore(store, new(Key.FromText(name)));
        var (keys, definition) = (collection.Keys, (await collection.ReadDefinitionAsync(default))!);
        var lines = definition.Indexes.Select(one => $"\n{one.Number}\t{one.Name}\t{one.Kind}\t{one.IsComplete}");
        var text = Encoding.UTF8.GetBytes($"1\t{definition.NextNumber}{string.Concat(lines)}");
        List<KvRequest> writes =
        [
            .. await store.ScanAsync(new Scan(VersionFence.AllOf(keys.Name))).Select(row => new Delete(row.Key))
                .ToListAsync(),
            .. Enumerable.Range(0, CollectionKeys.DefinitionCopies).Select(one => new Put(keys.Definition(one), text)),
        ];
        await foreach (var (id, value, _) in collection.ValuesAsync(new Scan(keys.Values), default))
        {
            var entries = definition.Indexes.SelectMany(index => (value.FieldsIn(definition, index, id) ?? [])
                .Select(field => index.GlobalEntryOf(field.Span, id.Span))).ToList();
            writes.Add(new Put(keys.Value(id.Span), new StoredValue(value.Payload, [.. entries], [], 0).Encode()));
            writes.AddRange(entries.Select(entry => new Put(keys.Entry(entry.Span), id.Memory)));
        }

        foreach (var some in writes.Chunk(200))
        {
            Assert.IsType<TransactionDone>(await store.AskAsync(new Transaction([], [.. some], [])));
        }

        collection.Forget();
    }

    public static async Task<CollectionLayout?> LayoutAsync(IKvStore store, string name) =>
        (await new CollectionStore(store, new(Key.FromText(name))).ReadDefinitionAsync(default))?.Layout;

    public static Task UntilMigratedAsync(IKvStore store, string name) =>
        DoubleSpec.UntilAsync(async () => await LayoutAsync(store, name) == CollectionLayout.Local);
}
