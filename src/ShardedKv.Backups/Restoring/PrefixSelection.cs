using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>The keys with one prefix, and the parts of their large values, which are stored under other keys.</summary>
internal sealed class PrefixSelection(Key prefix)
{
    private readonly ConcurrentDictionary<Guid, int> _partsOfObjects = new();

    /// <summary>The parts and the record of each large value that has been seen.</summary>
    public long RowsOfLargeValues => _partsOfObjects.Values.Sum(parts => parts + 1L);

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

    public StoredBackup Of(StoredBackup all) => all with
    {
        Id = RequestId.FromText($"{all.Id:n} {Convert.ToHexString(SHA256.HashData(prefix.Span))[..32]}").Value,

        // The rows are copied, because a few of them would each keep their whole block in memory.
        ReadAsync = (shard, cancellation) => all.ReadAsync(shard, cancellation).Select(block => block.Where(Takes)
            .Select(row => row with { Key = Key.Of(row.Key.Span.ToArray()), Value = row.Value.ToArray() })
            .ToImmutableArray()),
    };

    private bool HasPrefix(Key key) => key.Span.StartsWith(prefix.Span) && !ReservedKeys.Contains(key.Span);

    private bool Takes(BackupRow row) => ObjectKeys.IsPart(row.Key) || ObjectKeys.IsRecord(row.Key)
        ? _partsOfObjects.ContainsKey(ObjectKeys.IdOf(row.Key))
        : HasPrefix(row.Key);
}
