using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Backups;

/// <summary>The keys with one prefix, and the parts of their large values, which are stored under other keys.</summary>
internal sealed class PrefixSelection(Key prefix)
{
    private readonly ConcurrentDictionary<Guid, int> _partsOfObjects = new();

    /// <summary>The parts and the record of each large value that has been seen.</summary>
    public long RowsOfLargeValues => _partsOfObjects.Values.Sum(parts => parts + 1L);

    public string Hash() => Convert.ToHexString(SHA256.HashData(prefix.Span))[..32];

    /// <summary>Every row of the backup must have been seen before <see cref="Of"/> is used. Any thread.</summary>
    /// <returns>Whether the key has the prefix.</returns>
    public bool See(BackupRow row)
    {
        var isSelected = HasPrefix(row.Key);
        if (isSelected && ObjectHead.Of(row.Value) is { } head)
        {
            _partsOfObjects[head.Id] = head.Parts;
        }

        return isSelected;
    }

    public IBackupRows Of(IBackupRows all) => new Selected(this, all);

    private bool HasPrefix(Key key) => key.Span.StartsWith(prefix.Span) && !ReservedKeys.Contains(key.Span);

    private bool Takes(BackupRow row) => ObjectKeys.IsPart(row.Key) || ObjectKeys.IsRecord(row.Key)
        ? _partsOfObjects.ContainsKey(ObjectKeys.IdOf(row.Key))
        : HasPrefix(row.Key);

    private sealed class Selected(PrefixSelection selection, IBackupRows all) : IBackupRows
    {
        public int OpenShardsMax => all.OpenShardsMax;

        public IAsyncEnumerable<ImmutableArray<BackupRow>> ReadAsync(int shard, CancellationToken cancellation) =>
            Filtered(all.ReadAsync(shard, cancellation));

        private async IAsyncEnumerable<ImmutableArray<BackupRow>> Filtered(
            IAsyncEnumerable<ImmutableArray<BackupRow>> blocks)
        {
            await foreach (var block in blocks.ConfigureAwait(false))
            {
                // Copied, because a few rows would each keep their whole block in memory.
                yield return
                [
                    .. block.Where(selection.Takes)
                        .Select(row => row with { Key = Key.Of(row.Key.Span.ToArray()), Value = row.Value.ToArray() }),
                ];
            }
        }
    }
}
