using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Cuts;

/// <summary>The steps of a cut in their order. The numbers go between nodes.</summary>
internal enum CutPhase
{
    /// <summary>Finds the leader and its shards, before any group holds writes.</summary>
    Probe = 1,

    /// <summary>The leader holds writes back, applies its whole log, and keeps a snapshot of its store.</summary>
    Pin = 2,

    /// <summary>The leader releases the writes, and confirms that its log has not grown since the pin.</summary>
    Check = 3,

    /// <summary>The cut is valid, and the snapshot is kept for exports.</summary>
    Keep = 4,

    /// <summary>The cut is abandoned.</summary>
    Drop = 5,
}

/// <summary>What a cut asks of one group's leader.</summary>
/// <param name="Place">In one of the group's shards.</param>
internal sealed record CutStep(Guid Cut, CutPhase Phase, RoutingKey Place) : ShardQuery(default(Key))
{
    /// <summary>For <see cref="CutPhase.Check"/>: the newest entry in the snapshot.</summary>
    public LogIndex At { get; init; }

    /// <summary>For <see cref="CutPhase.Keep"/>: what the group's shards are waiting to be told.</summary>
    public ImmutableArray<CutDecision> Decisions { get; init; } = [];

    internal override RequestType Type => RequestTypes.CutStep;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => Place;
}

/// <summary>A transaction that had committed at the instant of a cut, and one shard that had not confirmed its part.
/// </summary>
/// <param name="Waiting">A key of that part.</param>
internal readonly record struct CutDecision(Guid Transaction, Decision Decision, Key Waiting);

/// <param name="Applied">The newest entry in the snapshot.</param>
/// <param name="Shards">Those that the group serves in it.</param>
internal sealed record CutAnswer(GroupId Group, ReplicaId Replica, LogIndex Applied, ImmutableArray<ShardId> Shards)
    : KvReply
{
    /// <summary>The step cannot succeed any more. Only a new cut can.</summary>
    public static CutAnswer Failed { get; } = new(default, default, default, []);

    /// <summary>After <see cref="CutPhase.Check"/>: the decisions that these shards have made.</summary>
    public ImmutableArray<CutDecision> Decisions { get; init; } = [];

    public bool HasFailed => Group == default;

    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => HasFailed ? ReplyOutcome.Unavailable : ReplyOutcome.Ok;
}
