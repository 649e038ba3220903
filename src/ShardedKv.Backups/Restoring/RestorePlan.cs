using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Restoring;

/// <summary>Which shards of a backup go to one shard of the target, and in which order: by their ranges. The same each
/// time, so that a restore that is run again counts the same rows.</summary>
/// <param name="Floor">The highest revision that any of those shards had.</param>
/// <param name="Age">Of the backup.</param>
internal sealed record RestorePlan(ShardDocument Target, ImmutableArray<int> Sources, Revision Floor, TimeSpan Age)
{
    /// <summary>The source cluster may have run on after the backup. A shard that takes 10,000 writes a second needs
    /// three years for this many revisions.</summary>
    public const long RevisionGap = 1_000_000_000_000;

    /// <summary>The restored shard counts on from here, so that it gives out no revision, and so no fencing token, that
    /// a client may still have from the source cluster.</summary>
    /// <remarks>The same backup may have been restored before, and that cluster has given out revisions too. So the
    /// start rises with the backup's age, by one per microsecond, which is faster than any shard counts.</remarks>
    public Revision Restart => new(Floor.Value + RevisionGap + Math.Max(0, (long)Age.TotalMicroseconds));

    /// <summary>By which the target's keys lie in its shards.</summary>
    public KeyHashing Hashing { get; init; }

    /// <summary>The collections that keep their present definitions. An older one would make the lookups miss values
    /// in the shards that are not restored.</summary>
    public ImmutableHashSet<string> KeptCollections { get; init; } = [];

    /// <inheritdoc cref="Restore.Follows"/>
    public RestoreId? Follows { get; init; }

    public RestorePlan Following(BackupHeader[] headers) =>
        this with { Follows = headers.Single(header => header.Shard.Value == Target.Shard).Restored?.Id ?? default };

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool Takes(Key key) => Target.Range.Contains(RoutingKey.Of(key.Span, Hashing))
        && (KeptCollections.IsEmpty
            || (CollectionKeys.NameInDefinition(key) ?? VersionFence.NameIn(key)) is not { } collection
            || !KeptCollections.Contains(collection));

    public static ImmutableArray<RestorePlan> For(
        VerifiedBackup backup, ConfigurationDocument target, DateTimeOffset now)
    {
        var sources = backup.Stored.Configuration.Shards.OrderBy(shard => shard.First).ToArray();

        // If the two clusters hash different parts of a key, a shard can have keys for shards outside its own range.
        var isAlike = backup.Stored.Configuration.Limits.Hashing == target.Limits.Hashing;
        return [.. target.Shards.Select(PlanOf)];

        RestorePlan PlanOf(ShardDocument shard)
        {
            var reaching = sources
                .Where(source => (source.First < shard.End && shard.First < source.End)
                    || (!isAlike && backup.Survey.Places[source.Shard].MayReach(shard.Range)))
                .Select(source => source.Shard)
                .ToImmutableArray();
            var floor = new Revision(reaching.Max(source => backup.Stored.Shards[source].Revision));
            return new(shard, reaching, floor, now - backup.Stored.Taken) { Hashing = target.Limits.Hashing };
        }
    }
}
