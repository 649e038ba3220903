using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>The journals of Akka.Persistence in a backup, and how far each of their partitions had been written.
/// </summary>
/// <remarks>A restore keeps the keys that the backup lacks. In a journal those would be events that their actors no
/// longer know, and that queries show in the wrong order.</remarks>
internal sealed class BackedUpJournals(BackedUpJobs jobs)
{
    private readonly ConcurrentDictionary<string, byte[]> _layouts = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Key, Revision> _tips = [];
    private readonly ConcurrentDictionary<string, Key> _collections = new(StringComparer.Ordinal);

    public BackedUpJobs Jobs => jobs;

    /// <summary>Whether any row of a journal has been seen.</summary>
    public bool AreThere { get; private set; }

    /// <summary>Whether an entity needs <see cref="FeatureLevels.Entities"/>.</summary>
    public bool HasLives { get; private set; }

    public bool HasCollections { get; private set; }

    /// <summary>Whether a collection has yet to be migrated, which the nodes may begin during the restore.</summary>
    public bool HasGlobalIndexes { get; private set; }

    /// <returns>Null if the backup has no such journal.</returns>
    public byte[]? LayoutOf(string journal) => _layouts.GetValueOrDefault(journal);

    public bool HasCollection(string name) => _collections.ContainsKey(name);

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
                if (StoredCollection.IsGlobal(row.Value.Span))
                {
                    HasGlobalIndexes = true;
                }
            }
            else if (VersionFence.IsKey(row.Key.Span) || row.HasLocalEntries)
            {
                HasCollections = true;
            }

            if (EntityHead.HasLife(row.Key.Span, row.Value.Span))
            {
                HasLives = true;
            }

            if (!ApplicationKey.TryRead(row.Key, out var key))
            {
                continue;
            }

            jobs.Saw(row, key);
            AreThere |= !key.IsOfQueue;
            if (key is { Kind: 'l', IsOfIndex: true })
            {
                _layouts[key.Journal] = row.Value.ToArray();
            }
            else if (key is { Kind: 't', IsOfQueue: false })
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
    /// <param name="needsAll">A partition that has events only in the backup counts too.</param>
    public async Task<string?> FindDivergedAsync(IBackupCluster cluster, bool needsAll, CancellationToken cancellation)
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
                    ? found.Revision != _tips.GetValueOrDefault(tip)
                    : needsAll && _tips.ContainsKey(tip))
                {
                    return name;
                }
            }
        }

        return null;
    }
}
