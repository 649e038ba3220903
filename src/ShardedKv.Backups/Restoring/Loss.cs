using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;

namespace ShardedKv.Backups.Restoring;

/// <summary>What a restore loses with the damaged shards of a backup.</summary>
internal sealed class Loss
{
    private const int ShownMax = 10;

    private readonly List<Key> _examples = [];
    private long _keys;
    private long _journalRows;
    private long _unknown;

    /// <summary>The damaged shards that have, or may have, keys to restore.</summary>
    public List<int> Shards { get; } = [];

    /// <summary>It blocks.</summary>
    /// <param name="prefix">Null if all keys are restored.</param>
    public static Loss Of(StoredBackup backup, List<int> damaged, Key? prefix, CancellationToken cancellation)
    {
        var loss = new Loss();
        foreach (var shard in damaged.Where(shard => prefix is not { } given || MayHave(backup, shard, given)))
        {
            var before = (loss._keys, loss._journalRows, loss._unknown);
            if (!loss.TryCount(backup.KeysOf?.Invoke(shard, cancellation), prefix))
            {
                (loss._keys, loss._journalRows, _) = before;
                loss._unknown += backup.Shards[shard].Rows;
            }

            if (prefix is null || (loss._keys, loss._journalRows, loss._unknown) != before)
            {
                loss.Shards.Add(shard);
            }
        }

        return loss;
    }

    /// <param name="broken">Keys of sound shards whose large values lack parts.</param>
    /// <returns>A sentence without its full stop; null if nothing is lost.</returns>
    public string? Describe(IReadOnlyList<Key> broken)
    {
        string?[] parts =
        [
            Shards is [] ? null : $"the backup's shard{(Shards.Count > 1 ? "s" : "")} {Some(Shards, Shards.Count)}",
            _keys == 0 ? null : $"{_keys} keys ({Some(_examples, _keys)})",
            _journalRows == 0 ? null : $"{_journalRows} rows of Akka.Persistence journals",
            _unknown == 0 ? null : $"up to {_unknown} keys whose names are not known",
            broken.Count == 0 ? null : $"parts of {broken.Count} large values ({Some(broken, broken.Count)})",
        ];
        return Shards is [] && broken.Count == 0 ? null : $"Lost: {string.Join("; ", parts.OfType<string>())}";
    }

    private static string Some<T>(IEnumerable<T> items, long count) =>
        string.Join(", ", items.Take(ShownMax)) + (count > ShownMax ? $" and {count - ShownMax} more" : "");

    /// <summary>All keys whose prefix has a whole hash tag are in one shard.</summary>
    private static bool MayHave(StoredBackup backup, int shard, Key prefix) =>
        RoutingKey.Of(prefix.Span, backup.Configuration.Limits.Hashing) is var place
        && (place == RoutingKey.Of(prefix.Span)
            || backup.Configuration.Shards.First(one => one.Shard == shard).Range.Contains(place));

    private bool TryCount(IEnumerable<Key>? keys, Key? prefix)
    {
        try
        {
            foreach (var key in keys ?? [])
            {
                if (ReservedKeys.Contains(key.Span))
                {
                    _journalRows += prefix is null ? ObjectKeys.KeyCountOf(key) : 0;
                }
                else if (prefix is not { } given || key.Span.StartsWith(given.Span))
                {
                    _keys++;
                    _examples.AddRange(_examples.Count < ShownMax ? [Key.Of(key.Span.ToArray())] : []);
                }
            }

            return keys is not null;
        }
        catch (BackupDamageException)
        {
            return false;
        }
    }
}
