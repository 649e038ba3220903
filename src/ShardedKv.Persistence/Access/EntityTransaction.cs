using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Entities;

namespace ShardedKv.Persistence.Access;

/// <summary>Runs the shards' rules for entities in this process, and commits what they decide as a transaction. A copy
/// needs that, because it announces the events of all partitions in one.</summary>
/// <remarks>The rules read what this class believes to be stored, and the transaction compares all of that. If it was
/// wrong, it reads those keys and runs the rules again.</remarks>
internal sealed class EntityTransaction(Dictionary<Key, Found?> believed) : IEntityRows
{
    /// <summary>Only other processes that keep writing the same entities cause so many attempts.</summary>
    private const int AttemptsMax = 100;

    private readonly Dictionary<Key, Condition> _if = [];
    private readonly List<KvRequest> _then = [];
    private readonly Dictionary<Key, ReadOnlyMemory<byte>?> _written = [];

    /// <param name="partitions">As in <see cref="EntityRules.Apply"/>.</param>
    /// <returns>The reply that <see cref="WriteEntities"/> would get.</returns>
    public static async Task<KvReply> RunAsync(
        StoreCalls store, EntityBatch batch, PartitionLayout announcing, IReadOnlyList<PartitionLayout>? partitions)
    {
        var believed = new Dictionary<Key, Found?>();
        foreach (var (place, write) in batch.Writes.Index())
        {
            var head = Key.Of((partitions?[place] ?? announcing).Head(write.Id.Span));
            believed.TryAdd(head, ExpectedHeadOf(write) is { } expected ? new Found(expected.Encode(), default) : null);
        }

        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var rows = new EntityTransaction(believed);
            var refusals = new EntityRules(rows, new StoreLimits(), default).Apply(batch, announcing, partitions);
            var reply = rows._if.Count == 0
                ? new TransactionDone(null, [])
                : await store.AskAsync(new Transaction(
                    [.. rows._if.Select(one => new Compare(one.Key, one.Value))], [.. rows._then], []))
                    .ConfigureAwait(false);
            if (reply is not TransactionDone { Conflict: not null })
            {
                return reply is TransactionDone ? new EntitiesWritten(EntitiesWritten.Encode(refusals)) : reply;
            }

            Key[] keys = [.. rows._if.Keys];
            foreach (var (key, found) in keys.Zip(await store.GetManyAsync([.. keys]).ConfigureAwait(false)))
            {
                believed[key] = found;
            }
        }

        return new OutcomeUnknown("other processes keep changing the same entities");
    }

    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        if (!_written.TryGetValue(Key.Of(key), out var known))
        {
            var found = believed.GetValueOrDefault(Key.Of(key));
            _if[Key.Of(key)] = found is null ? new IfAbsent()
                : found.Revision == default ? new IfValue(found.Value)
                : new IfRevision(found.Revision);
            known = found?.Value;
        }

        value = known.GetValueOrDefault();
        return known is not null;
    }

    public void Put(byte[] key, ReadOnlyMemory<byte> value)
    {
        _written[Key.Of(key)] = value;
        _then.Add(new Put(Key.Of(key), value));
    }

    public void Delete(byte[] key)
    {
        _written[Key.Of(key)] = null;
        _then.Add(new Delete(Key.Of(key)));
    }

    public bool HasUpload(byte[] key)
    {
        var isThere = !believed.TryGetValue(Key.Of(key), out var found) || found is not null;
        _if[Key.Of(key)] = isThere ? new IfPresent() : new IfAbsent();
        return isThere;
    }

    public void KeepUpload(byte[] key) => _then.Add(new Expire(Key.Of(key), null));

    private static EntityHead? ExpectedHeadOf(EntityWrite write) =>
        write.Fence is { } fence ? (fence.Highest is { } highest ? new(fence.Life, highest) : null)
        : write.Known > 0 ? new(write.Ends ?? 0, write.Known)
        : null;
}
