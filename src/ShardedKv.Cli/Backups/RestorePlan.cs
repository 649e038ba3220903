using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Backups;

/// <summary>Which files go to one shard of the target, and in which order: by their ranges. The same each time, so that a restore that is
/// taken up again counts the same rows.</summary>
/// <param name="Floor">The highest revision that any of the files' shards had.</param>
internal sealed record RestorePlan(ShardDocument Target, ImmutableArray<BackupFile> Files, Revision Floor)
{
    /// <summary>The source cluster may have run on after the backup. A shard that takes 10,000 writes a second needs
    /// three years for this many revisions.</summary>
    public const long RevisionGap = 1_000_000_000_000;

    /// <summary>The restored shard counts on from here, so that it gives out no revision, and so no fencing token, that
    /// a client may still have from the source cluster.</summary>
    public Revision Restart => new(Floor.Value + RevisionGap);

    /// <summary>By which the target's keys lie in its shards.</summary>
    public KeyHashing Hashing { get; init; }

    public bool Takes(Key key) => Target.Range.Contains(RoutingKey.Of(key.Span, Hashing));

    public static ImmutableArray<RestorePlan> For(VerifiedBackup verified, ConfigurationDocument target)
    {
        var backup = verified.Manifest;
        var sources = backup.Configuration.Shards.OrderBy(shard => shard.First)
            .Select(shard => (shard.Range, File: backup.Shards.Single(file => file.Shard == shard.Shard))).ToArray();

        // Where the two look at other parts of keys, a file may have some for shards that its own range has nothing to do with.
        var isAlike = backup.Configuration.Limits.Hashing == target.Limits.Hashing;
        return
        [
            .. target.Shards.Select(shard =>
            {
                ImmutableArray<BackupFile> files =
                    [.. sources.Where(source => (source.Range.First < shard.End && shard.First < source.Range.End) || (!isAlike && verified.Places[source.File.Shard].MayReach(shard.Range))).Select(source => source.File)];
                return new RestorePlan(shard, files, new Revision(files.Max(file => file.Revision))) { Hashing = target.Limits.Hashing };
            }),
        ];
    }
}
