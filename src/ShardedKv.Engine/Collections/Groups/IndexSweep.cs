using Google.Protobuf;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Removes the <see cref="IndexRows"/> of shards whose values a group has deleted. Lookups skip those rows
/// until then.</summary>
/// <remarks>A sweep goes through all index rows of the group, one command at a time, and keeps its cursor in the store.
/// The leader proposes the commands at the rate of <see cref="ExpirySweep"/>. Only the thread that applies the log uses
/// an instance.</remarks>
internal sealed class IndexSweep(IStoreSnapshot snapshot)
{
    public const int Field = GroupCommandMessage.SweepIndexRowsFieldNumber;

    /// <summary>Examining this many rows costs about as much as removing one expired key.</summary>
    private const int RowsPerKey = 8;

    private byte[]? _next = snapshot.TryGet(StoreKeys.IndexSweep, out var row) ? row.ToArray() : null;

    public bool IsUnderWay => _next is not null;

    /// <summary>Returns the encoded command for the sweep's next step. Any thread may call this.</summary>
    /// <param name="keysMax">As <see cref="FindExpired.KeysMax"/>.</param>
    /// <returns>Null if there is nothing to sweep.</returns>
    public static byte[]? NextCommand(IStoreSnapshot snapshot, int keysMax) =>
        !snapshot.TryGet(StoreKeys.IndexSweep, out _) ? null : new GroupCommandMessage
        {
            Format = 1,
            FeatureLevel = Messages.WriteLevel(FeatureLevels.LocalIndexes),
            SweepIndexRows = (uint)(keysMax * RowsPerKey),
        }.ToByteArray();

    /// <summary>Whether the group has any index rows. A group without them stores no sweep cursor, so older versions
    /// can still read its store.</summary>
    public static bool HasRows(ApplyScope scope) =>
        scope.Before.Scan(StoreKeys.IndexRowsFirst, StoreKeys.IndexRowsEnd).Any()
        || scope.Batch.Any(write => write.Key.AsSpan().StartsWith(StoreKeys.IndexRowsFirst));

    /// <summary>Starts a sweep from the first index row. Call this when the rows of a shard have been
    /// deleted.</summary>
    public void Begin(ApplyScope scope)
    {
        if (HasRows(scope))
        {
            scope.Batch.Put(StoreKeys.IndexSweep, _next = StoreKeys.IndexRowsFirst);
        }
    }

    public IndexRowsSwept Apply(long rows, ShardGenerations generations, ApplyScope scope)
    {
        if (_next is not { } first)
        {
            return new();
        }

        var owners = generations.All.Select(generation => generation.IndexOwner).ToHashSet();
        var left = Math.Clamp(rows, 1, RemoveExpired.KeysMax * RowsPerKey);
        foreach (var (key, row) in scope.Before.Scan(first, StoreKeys.IndexRowsEnd))
        {
            if (left-- == 0)
            {
                scope.Batch.Put(StoreKeys.IndexSweep, _next = key.ToArray());
                return new();
            }

            if (!owners.Contains(IndexOwner.OfRow(key.Span)))
            {
                var gone = key.ToArray();
                scope.CacheExistingRow(gone, row);
                scope.Batch.Delete(gone);
            }
        }

        _next = null;
        scope.Batch.Delete(StoreKeys.IndexSweep);
        return new();
    }
}

/// <summary>Acknowledges a command of <see cref="IndexSweep"/>.</summary>
internal sealed record IndexRowsSwept : GroupReply;
