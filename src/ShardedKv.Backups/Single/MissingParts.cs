using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Single;

/// <summary>Adds to a backup's files the parts of large values that were uploaded while it was made shard by shard
/// (<see cref="ObjectTally"/>).</summary>
/// <remarks>A part never changes, so it fits a shard's file of any moment. Rejected: copying those shards again, which may bring newer large values, and so never end.</remarks>
internal sealed class MissingParts(IBackupCluster cluster, BackupDirectory directory)
{
    private readonly ConcurrentDictionary<Key, bool> _incomplete = [];

    /// <summary>Keys of whose values a part is not in the cluster any more, ascending.</summary>
    public IReadOnlyList<Key> Incomplete => [.. _incomplete.Keys.Order()];

    /// <summary>The file's export with these rows in their places, piece by piece. Blocks the thread.</summary>
    /// <param name="missing">Of the file's shard.</param>
    public IEnumerable<byte[]> Pieces(BackupFile file, BackupHeader header, IEnumerable<(Key Row, Key? Owner)> missing, CancellationToken cancellation) =>
        ShardExport.Pieces(header, RowsAsync(file, header.Revision, new Queue<(Key, Key?)>(missing.OrderBy(one => one.Row)), cancellation).ToBlockingEnumerable(cancellation));

    /// <param name="revision">For the rows that are added, whose own nobody sees: none may lie above its file's.</param>
    private async IAsyncEnumerable<BackupRow> RowsAsync(
        BackupFile file, Revision revision, Queue<(Key Row, Key? Owner)> missing, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var there = directory.RowsAsync(file, cancellation).SelectMany(rows => rows.AsEnumerable())
            .GetAsyncEnumerator(cancellation);
        var hasRow = await there.MoveNextAsync().ConfigureAwait(false);
        while (hasRow || missing.Count > 0)
        {
            if (hasRow && (missing.Count == 0 || there.Current.Key < missing.Peek().Row))
            {
                yield return there.Current;
                hasRow = await there.MoveNextAsync().ConfigureAwait(false);
                continue;
            }

            var (row, owner) = missing.Dequeue();
            if (await cluster.GetAsync(row, cancellation).ConfigureAwait(false) is { } found)
            {
                yield return new BackupRow(row, revision, found.Value);
            }
            else if (owner is { } key)
            {
                _incomplete[key] = true;
            }
        }
    }
}
