using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Watches;

/// <summary>Asks any replica for one shard's changes after a position, and waits until there are some. The reply is
/// <see cref="Watched"/>, or <see cref="Compacted"/> if they are no longer kept.</summary>
internal sealed record PollChanges(KeyRange Range, RoutingRange Shard, SessionToken From) : ShardQuery(default(Key))
{
    /// <summary>Asks also for the <see cref="PersistenceKeys"/> that can be watched.</summary>
    public bool WantsPersistence { get; init; }

    internal override RequestType Type => RequestTypes.Watch;

    internal override ReadTier? ReadAt => ReadTier.Eventual;

    internal override bool MayBeHeld => true;

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Range, Access.Read)];

    public override bool WaitsAfter(KvReply reply) =>
        reply is Watched { Changes.IsEmpty: true }
        && (reply.Mark is not { } mark || mark.Revision <= From.Of(mark.Shard));

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shard.First);
}
