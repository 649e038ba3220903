using Google.Protobuf;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Collections;

/// <summary>Removes the <see cref="IndexRows"/> of shards whose values a group has deleted. Lookups pass over them
/// until then.</summary>
/// <remarks>A sweep goes through all index rows of the group, one command at a time, and keeps its place in the store.
/// The leader proposes the commands at the pace of <see cref="ExpirySweep"/>. Only the applying thread uses this.
/// </remarks>
internal sealed class IndexSweep(IStoreSnapshot snapshot)
{
    public const int Field = GroupCommandMessage.SweepIndexRowsFieldNumber;

    /// <summary>To look at so many rows costs about as much as to remove one expired key.</summary>
    private const int RowsPerKey = 8;

    private byte[]? _next = snapshot.TryGet(StoreKeys.IndexSweep, out var row) ? row.ToArray() : null;

    public bool IsUnderWay => _next is not null;

    /// <summary>From any thread.</summary>
    /// <param name="keysMax">As <see cref="FindExpired.KeysMax"/>.</param>
    /// <returns>Null if there is nothing to sweep.</returns>
    public static byte[]? NextCommand(IStoreSnapshot snapshot, int keysMax) =>
        !snapshot.TryGet(StoreKeys.IndexSweep, out _) ? null : new GroupCommandMessage
        {
            Format = 1,
            FeatureLevel = Messages.WriteLevel(FeatureLevels.LocalIndexes),
            SweepIndexRows = (uint)(keysMax * RowsPerKey),
        }.ToByteArray();

    /// <summary>A group without index rows stores nothing of sweeps, so older versions can go on reading its store.
    /// </summary>
    public static bool HasRows(ApplyScope scope) =>
        scope.Before.Scan(StoreKeys.IndexRowsFirst, StoreKeys.IndexRowsEnd).Any()
        || scope.Batch.Any(write => write.Key.AsSpan().StartsWith(StoreKeys.IndexRowsFirst));

    /// <summary>To be called when the rows of a shard have been deleted.</summary>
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
                scope.Know(gone, row);
                scope.Batch.Delete(gone);
            }
        }

        _next = null;
        scope.Batch.Delete(StoreKeys.IndexSweep);
        return new();
    }
}

/// <summary>The answer to a command of <see cref="IndexSweep"/>.</summary>
internal sealed record IndexRowsSwept : GroupReply;
