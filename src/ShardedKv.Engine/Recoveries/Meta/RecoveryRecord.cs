using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>What the meta group keeps of the cluster's newest recovery from a lost majority.</summary>
/// <param name="Number">As in <see cref="RecoveryMark"/>.</param>
/// <param name="Version">Of the state that the recovery has built. The new meta group counts on from it.</param>
/// <param name="Configuration">The one with which the groups resume.</param>
/// <param name="ShardsAtRisk">They may have lost writes, so their revisions go on from
/// <paramref name="RevisionFloor"/>.</param>
/// <param name="Barred">The data directories that this and earlier recoveries have given up.</param>
/// <param name="Sizes">How many replicas the rebuilt groups had. They get as many again when there are nodes for them.
/// </param>
internal sealed record RecoveryRecord(
    long Number,
    long Version,
    ConfigNumber Configuration,
    Revision RevisionFloor,
    ImmutableArray<ShardId> ShardsAtRisk,
    ImmutableArray<DrainedNode> Barred,
    ImmutableSortedDictionary<GroupId, int> Sizes)
{
    /// <summary>A recovery raises the state's version by this much. The old meta group never gets half as far.
    /// </summary>
    public const long VersionGap = 1_000_000_000;

    /// <summary>Stands in a <see cref="Lineage"/> for a recovery whose number was not kept.</summary>
    public const long UnknownNumber = 0;

    /// <summary>The low bits of a recovery's number are random, so that two runs at once have different numbers.
    /// </summary>
    private const int SaltBits = 16;

    /// <summary>A lost node stays registered with this incarnation, which no data directory has. So it is shown as
    /// missing, its replicas are not listened to, and a node with an empty directory can take its name.</summary>
    public static readonly IncarnationId NoDirectory = new(Guid.AllBitsSet);

    /// <summary>The data directories of read-only nodes that this and earlier recoveries have made voters.</summary>
    public ImmutableArray<DrainedNode> Promoted { get; init; } = [];

    /// <summary>Those of <see cref="ShardsAtRisk"/> that go on from the unfinished copy of a move.</summary>
    public ImmutableArray<ShardId> IncompleteShards { get; init; } = [];

    /// <summary>The <see cref="Lineage"/> of the state that was recovered. Empty below its feature level.</summary>
    public ImmutableArray<long> Earlier { get; init; } = [];

    /// <summary>The numbers of the recoveries that have led to this state, the oldest first and this one last.</summary>
    public ImmutableArray<long> Lineage =>
    [
        .. Enumerable.Repeat(UnknownNumber, Math.Max(0, (int)(Version / VersionGap) - 1 - Earlier.Length)),
        .. Earlier,
        Number,
    ];

    /// <summary>The number for a run that begins when no survivor knows of a higher one than this.</summary>
    public static long NumberAfter(long newest, ushort salt) => (((newest >> SaltBits) + 1) << SaltBits) + salt;

    /// <summary>Whether the run with this number is another one, and began without knowing of this recovery.</summary>
    public bool HasOvertaken(long run) => run != Number && run >> SaltBits <= Number >> SaltBits;

    /// <summary>Whether one state comes from a later recovery than another.</summary>
    public static bool IsLater(MetaState state, MetaState? than) =>
        state.Version > (than?.Version ?? 0) + (VersionGap / 2);

    public bool Bars(NodeName node, IncarnationId incarnation) => Barred.Contains(new DrainedNode(node, incarnation));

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

/// <summary>The first command of the meta group that a recovery has founded. Any other meta group ignores it.</summary>
internal sealed record RestoreMeta(RequestId Request, MetaState State) : MetaCommand(Request);
