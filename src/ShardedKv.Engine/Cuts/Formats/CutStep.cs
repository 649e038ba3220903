using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Cuts;

/// <summary>The steps of a cut, in order. The numbers are part of the wire format.</summary>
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

/// <summary>The request that asks one group's leader to perform one step of a cut.</summary>
/// <param name="Route">A routing key in one of the group's shards, by which the request reaches the group.</param>
internal sealed record CutStep(Guid Cut, CutPhase Phase, RoutingKey Route) : ShardQuery(default(Key))
{
    /// <summary>For <see cref="CutPhase.Check"/>: the newest entry in the snapshot.</summary>
    public LogIndex At { get; init; }

    /// <summary>For <see cref="CutPhase.Keep"/>: the decisions of transactions whose parts in this group's shards are
    /// not yet confirmed.</summary>
    public ImmutableArray<CutDecision> Decisions { get; init; } = [];

    internal override RequestType Type => RequestTypes.CutStep;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => Route;
}

/// <summary>A transaction that had committed at the instant of a cut, together with one shard that had not confirmed
/// its part.</summary>
/// <param name="Waiting">A key of the unconfirmed part, which identifies the shard.</param>
internal readonly record struct CutDecision(Guid Transaction, Decision Decision, Key Waiting);

/// <summary>A leader's reply to a <see cref="CutStep"/>.</summary>
/// <param name="Applied">The index of the newest entry in the snapshot.</param>
/// <param name="Shards">The shards that the group serves in the snapshot.</param>
internal sealed record CutAnswer(GroupId Group, ReplicaId Replica, LogIndex Applied, ImmutableArray<ShardId> Shards)
    : KvReply
{
    /// <summary>The reply to a step that can no longer succeed. The caller must start a new cut.</summary>
    public static CutAnswer Failed { get; } = new(default, default, default, []);

    /// <summary>After <see cref="CutPhase.Check"/>: the decisions that these shards have made.</summary>
    public ImmutableArray<CutDecision> Decisions { get; init; } = [];

    public bool HasFailed => Group == default;

    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => HasFailed ? ReplyOutcome.Unavailable : ReplyOutcome.Ok;
}
