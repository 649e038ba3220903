using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Tests.Model;

internal sealed record ShardState(long Revision, ImmutableSortedDictionary<Key, BackupRow> Rows);

/// <param name="At">In real time.</param>
internal sealed record Cut(ImmutableArray<ShardState> Shards, TimeSpan At);

/// <summary>The data of the cluster that is backed up. Its keys begin with <c>a/</c> or <c>b/</c>.</summary>
internal sealed class ModelCluster
{
    public const int ShardCount = 3;

    private static readonly ImmutableArray<ShardDocument> Map =
    [
        .. Enumerable.Range(0, ShardCount).Select(shard => new ShardDocument(
            shard, RoutingRange.EndMax * shard / ShardCount, RoutingRange.EndMax * (shard + 1) / ShardCount, 1)),
    ];

    private static readonly Key[][] Keys =
    [
        .. Map.Select(shard => Enumerable.Range(0, 60).Select(number => Key.FromText($"{"ab"[number % 2]}/{number}"))
            .Where(key => shard.Range.Contains(RoutingKey.Of(key.Span))).ToArray()),
    ];

    private readonly Random _random;

    public ModelCluster(Random random)
    {
        _random = random;
        Id = new Guid(random.Next(), 0, 0, new byte[8]);
        Shards = [.. Map.Select(_ => new ShardState(0, ImmutableSortedDictionary<Key, BackupRow>.Empty))];
        for (var write = 0; write < 40 * ShardCount; write++)
        {
            Write(write % ShardCount);
        }
    }

    public Guid Id { get; }

    public ImmutableArray<Ancestor> Ancestors { get; set; } = [];

    public ImmutableArray<ShardState> Shards { get; private set; }

    public ConfigurationDocument Configuration =>
        new(Id, 1, FeatureLevels.Known, new LimitsDocument(99, 999, 1, 1, 1), Map);

    public static List<string> TextOf(IEnumerable<BackupRow> rows) =>
    [
        .. rows.OrderBy(row => row.Key)
            .Select(row => $"{row.Key} {row.Revision.Value} {Convert.ToHexString(row.Value.Span)}"),
    ];

    public static BackupHeader HeaderOf(Guid cluster, int shard, long revision) => new(
        new ClusterId(cluster), default, new ShardId(shard), Map[shard].Range, default, new Revision(revision), default,
        null);

    /// <summary>The revision decides the key, so that after a rollback only the values differ.</summary>
    public void Write(int shard)
    {
        var (revision, rows) = (Shards[shard].Revision + 1, Shards[shard].Rows);
        var (key, value) = (Keys[shard][revision % Keys[shard].Length], new byte[_random.Next(20, 60)]);
        _random.NextBytes(value);
        rows = revision % 7 == 0 ? rows.Remove(key) : rows.SetItem(key, new(key, new Revision(revision), value));
        Shards = Shards.SetItem(shard, new ShardState(revision, rows));
    }

    /// <summary>Goes back to older disks, and takes other writes until the revisions are what they were.</summary>
    public void RollBack(ImmutableArray<ShardState> disks)
    {
        (var before, Shards) = (Shards, disks);
        for (var shard = 0; shard < ShardCount; shard++)
        {
            while (Shards[shard].Revision < before[shard].Revision)
            {
                Write(shard);
            }
        }
    }
}
