using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Backups.Single;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>What a restore has to know about a backup's rows before it begins. It learns that while the backup is
/// verified.</summary>
/// <param name="prefix">Null if all keys are restored.</param>
internal sealed class BackupSurvey(ConfigurationDocument configuration, Key? prefix)
{
    private readonly Lock _gate = new();
    private readonly ObjectTally _objects = new();
    private (int Key, int Value) _longest;
    private (int Key, int Value) _longestOfLargeValues;
    private long _rows;
    private bool _hasRecords;

    public PrefixSelection? Prefix { get; } = prefix is { } given ? new PrefixSelection(given) : null;

    /// <summary>By the shards of the backup's cluster.</summary>
    public IReadOnlyDictionary<int, OtherPlaces> Places { get; } = configuration.Shards.ToDictionary(
        shard => shard.Shard, _ => new OtherPlaces(configuration.Limits.Hashing));

    public BackedUpJournals Journals { get; } = new(new BackedUpJobs(DateTimeOffset.UtcNow));

    public BackedUpJobs Jobs => Journals.Jobs;

    /// <summary>Whether it has rows that an application would act on while they are only partly restored.</summary>
    public bool IsOfApplication => Journals.AreThere || Journals.HasCollections || Jobs.AreThere;

    /// <summary>The rows to restore, including the parts of large values.</summary>
    public long Rows => Prefix is null ? _rows : Keys + Prefix.RowsOfLargeValues;

    /// <summary>The keys to restore. A large value counts once.</summary>
    public long Keys { get; private set; }

    public bool HasLargeValues => Prefix is null ? _hasRecords : Prefix.RowsOfLargeValues > 0;

    /// <summary>The length of the longest key.</summary>
    public int KeyBytes => Math.Max(_longest.Key, CountsAllParts ? _longestOfLargeValues.Key : 0);

    /// <summary>The length of the longest value.</summary>
    public int ValueBytes => Math.Max(_longest.Value, CountsAllParts ? _longestOfLargeValues.Value : 0);

    /// <summary>The keys to restore whose large values lack parts in the backup, ascending.</summary>
    public IReadOnlyList<Key> Incomplete =>
    [
        .. _objects.Missing().Where(missing => ObjectKeys.IsPart(missing.Row)).Select(missing => missing.Owner)
            .OfType<Key>().Where(key => prefix is not { } given || key.Span.StartsWith(given.Span)).Distinct().Order(),
    ];

    private bool CountsAllParts => Prefix is null || HasLargeValues;

    /// <summary>From any thread, but from one at a time for each shard.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Saw(int shard, ImmutableArray<BackupRow> rows)
    {
        Places[shard].Saw(rows.AsSpan());
        if (Prefix is null)
        {
            Journals.Saw(rows.AsSpan());
        }

        lock (_gate)
        {
            _rows += rows.Length;
            _objects.Saw(rows.AsSpan());
            foreach (ref readonly var row in rows.AsSpan())
            {
                if (ObjectKeys.IsPart(row.Key) || ObjectKeys.IsRecord(row.Key))
                {
                    _hasRecords |= ObjectKeys.IsRecord(row.Key);
                    _longestOfLargeValues = Longer(_longestOfLargeValues, row);
                }
                else if (Prefix?.See(row) != false)
                {
                    Keys += ObjectKeys.KeyCountOf(row.Key);
                    _longest = Longer(_longest, row);
                }
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (int Key, int Value) Longer((int Key, int Value) longest, BackupRow row) =>
        (Math.Max(longest.Key, row.Key.Memory.Length), Math.Max(longest.Value, row.Value.Length));
}
