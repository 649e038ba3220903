using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Makes one attempt to take a cut: the state of all shards at one instant, which replicas then keep for a
/// backup. The reply is <see cref="CutTaken"/>, or <see cref="Unavailable"/> if the attempt was abandoned.</summary>
/// <param name="Cut">New for each attempt.</param>
internal sealed record TakeCut(Guid Cut) : KvRequest(default(Key))
{
    public override bool IsWrite => false;

    internal override RequestType Type => RequestTypes.TakeCut;
}

/// <param name="Shards">Where each shard of the cluster is kept.</param>
internal sealed record CutTaken(ImmutableSortedDictionary<ShardId, CutPlace> Shards) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
