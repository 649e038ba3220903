using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>The meta group's record of the cluster's newest recovery from a lost majority.</summary>
/// <param name="Number">The recovery's number, as in <see cref="RecoveryMark"/>.</param>
/// <param name="Version">The version of the state that the recovery built. The new meta group continues from
/// it.</param>
/// <param name="Configuration">The configuration with which the groups resume.</param>
/// <param name="ShardsAtRisk">The shards that may have lost writes. Their revisions continue from
/// <paramref name="RevisionFloor"/>.</param>
/// <param name="Barred">The data directories that this and earlier recoveries have declared lost.</param>
/// <param name="Sizes">How many replicas each group had before the recovery. It gets as many again once there are
/// enough nodes.</param>
internal sealed record RecoveryRecord(
    long Number,
    long Version,
    ConfigNumber Configuration,
    Revision RevisionFloor,
    ImmutableArray<ShardId> ShardsAtRisk,
    ImmutableArray<DrainedNode> Barred,
    ImmutableSortedDictionary<GroupId, int> Sizes)
{
    /// <summary>A recovery raises the state's version by this much. The old meta group never advances by even half as
    /// much.</summary>
    public const long VersionGap = 1_000_000_000;

    /// <summary>The placeholder in a <see cref="Lineage"/> for a recovery whose number was not recorded.</summary>
    public const long UnknownNumber = 0;

    /// <summary>This many low bits of a recovery's number are random, so that concurrent runs have different
    /// numbers.</summary>
    private const int SaltBits = 16;

    /// <summary>A lost node stays registered with this incarnation, which no data directory has. So it is shown as
    /// missing, its replicas are not listened to, and a node with an empty directory can take its name.</summary>
    public static readonly DirectoryId NoDirectory = new(Guid.AllBitsSet);

    /// <summary>The data directories of read-only nodes that this and earlier recoveries have made voters.</summary>
    public ImmutableArray<DrainedNode> Promoted { get; init; } = [];

    /// <summary>The shards in <see cref="ShardsAtRisk"/> that continue from the unfinished copy of a move.</summary>
    public ImmutableArray<ShardId> IncompleteShards { get; init; } = [];

    /// <summary>The <see cref="Lineage"/> of the state that was recovered. Empty if the cluster was below the feature
    /// level for histories.</summary>
    public ImmutableArray<long> Earlier { get; init; } = [];

    /// <summary>The numbers of the recoveries that have led to this state, from the oldest to this one.</summary>
    public ImmutableArray<long> Lineage =>
    [
        .. Enumerable.Repeat(UnknownNumber, Math.Max(0, (int)(Version / VersionGap) - 1 - Earlier.Length)),
        .. Earlier,
        Number,
    ];

    /// <summary>Returns the number for a new run. <paramref name="newest"/> is the highest number that any survivor
    /// knows.</summary>
    public static long NumberAfter(long newest, ushort salt) => (((newest >> SaltBits) + 1) << SaltBits) + salt;

    /// <summary>Whether <paramref name="run"/> is the number of a different run that began without knowing of this
    /// recovery.</summary>
    public bool HasOvertaken(long run) => run != Number && run >> SaltBits <= Number >> SaltBits;

    /// <summary>Whether one state comes from a later recovery than another.</summary>
    public static bool IsLater(MetaState state, MetaState? than) =>
        state.Version > (than?.Version ?? 0) + (VersionGap / 2);

    public bool Bars(NodeName node, DirectoryId incarnation) => Barred.Contains(new DrainedNode(node, incarnation));

    public bool HasPromoted(NodeRecord node) => Promoted.Contains(new DrainedNode(node.Name, node.Incarnation));

    public RecoveryMessage ToMessage() => new()
    {
        Number = Number,
        Version = Version,
        Configuration = Configuration.Value,
        RevisionFloor = RevisionFloor.Value,
        ShardsAtRisk = { ShardsAtRisk.Select(shard => shard.Value) },
        Barred = { Barred.Select(MetaStateCodec.Write) },
        Sizes = { Sizes.Select(size => new GroupSizeMessage { Group = size.Key.Value, Replicas = size.Value }) },
        Promoted = { Promoted.Select(MetaStateCodec.Write) },
        IncompleteShards = { IncompleteShards.Select(shard => shard.Value) },
        Earlier = { Earlier },
    };

    public static RecoveryRecord Of(RecoveryMessage message) => new(
        message.Number,
        message.Version,
        new ConfigNumber(message.Configuration),
        new Revision(message.RevisionFloor),
        [.. message.ShardsAtRisk.Select(shard => new ShardId(shard))],
        [.. message.Barred.Select(MetaStateCodec.Read)],
        message.Sizes.ToImmutableSortedDictionary(size => new GroupId(size.Group), size => size.Replicas))
    {
        Promoted = [.. message.Promoted.Select(MetaStateCodec.Read)],
        IncompleteShards = [.. message.IncompleteShards.Select(shard => new ShardId(shard))],
        Earlier = [.. message.Earlier],
    };
}

/// <summary>The command that installs the recovered state. It is the first command of the meta group that a recovery
/// creates, and any other meta group ignores it.</summary>
internal sealed record RestoreMeta(RequestId Request, MetaState State) : MetaCommand(Request);
