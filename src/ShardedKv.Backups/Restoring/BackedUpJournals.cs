using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>The journals of Akka.Persistence in a backup, and how far each of their partitions had been written.
/// </summary>
/// <remarks>A restore keeps the keys that the backup lacks. In a journal those would be events that their actors no
/// longer know, and that queries show in the wrong order.</remarks>
internal sealed class BackedUpJournals
{
    private readonly ConcurrentDictionary<string, byte[]> _layouts = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Key, Revision> _tips = [];
    private readonly ConcurrentDictionary<string, Key> _collections = new(StringComparer.Ordinal);

    /// <summary>Whether any row of a journal has been seen.</summary>
    public bool AreThere { get; private set; }

    public bool HasCollections { get; private set; }

    /// <summary>Whether a collection needs <see cref="Core.Groups.FeatureLevels.LocalIndexes"/>.</summary>
    public bool HasLocalIndexes { get; private set; }

    /// <summary>From any thread.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Saw(ReadOnlySpan<BackupRow> rows)
    {
        foreach (var row in rows)
        {
            if (!ReservedKeys.Contains(row.Key.Span) || !PersistenceKeys.IsProtected(row.Key.Span))
            {
                continue;
            }

            if (CollectionKeys.NameInDefinition(row.Key) is { } collection)
            {
                _collections[collection] = Key.Of(row.Key.Span.ToArray());
                HasCollections = true;
            }
            else if (VersionFence.IsKey(row.Key.Span) || row.HasLocalEntries)
            {
                (HasCollections, HasLocalIndexes) = (true, true);
            }

            // Collections and reminders have a dot in place of a journal's name.
            if (row.Key.Span[(ReservedKeys.Prefix.Length + 1)..] is [(byte)'.', ..])
            {
                continue;
            }

            AreThere = true;

            // A key has a letter, the journal's name, a hash tag, and a letter for the kind of row.
            var rest = row.Key.Span[(ReservedKeys.Prefix.Length + 1)..];
            if (rest.IndexOf((byte)'{') is not (> 0 and var open) || rest.IndexOf((byte)'}') != rest.Length - 2)
            {
                continue;
            }

            var name = Encoding.UTF8.GetString(rest[..open]);
            if (row.Key == PersistenceKeys.LayoutOf(name))
            {
                _layouts[name] = row.Value.ToArray();
            }
            else
            {
                _tips[Key.Of(row.Key.Span.ToArray())] = row.Revision;
            }
        }
    }

    /// <returns>The typed collections that the cluster has too, with their layouts there.</returns>
    public async Task<List<(string Name, CollectionLayout Layout)>> SharedCollectionsAsync(
        IBackupCluster cluster, CancellationToken cancellation)
    {
        List<(string, CollectionLayout)> shared = [];
        foreach (var (name, definition) in _collections)
        {
            var stored = await cluster.GetAsync(definition, cancellation).ConfigureAwait(false);
            if (StoredCollection.Decode(stored?.Value) is { Layout: not CollectionLayout.Dropped } there)
            {
                shared.Add((name, there.Layout));
            }
        }

        return shared;
    }

    /// <returns>The name of a journal that the cluster has too, with other events or another layout; null if there
    /// is none.</returns>
    public async Task<string?> FindDivergedAsync(IBackupCluster cluster, CancellationToken cancellation)
    {
        foreach (var (name, layout) in _layouts)
        {
            if (await cluster.GetAsync(PersistenceKeys.LayoutOf(name), cancellation).ConfigureAwait(false) is { } other
                && !other.Value.Span.SequenceEqual(layout))
            {
                return name;
            }

            foreach (var tip in PersistenceKeys.TipsOf(name, layout))
            {
                if (await cluster.GetAsync(tip, cancellation).ConfigureAwait(false) is { } found
                    && found.Revision != _tips.GetValueOrDefault(tip))
                {
                    return name;
                }
            }
        }

        return null;
    }
}
