using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Watches;

/// <summary>Finds where every shard is, so that a watch begins behind all that was written before it. A shard that nobody has watched lately is told to keep its changes from there on.</summary>
internal sealed class WatchStartCoordinator(Watch watch) : Coordinator
{
    private ProbeShard[] parts = [];
    private int missing;
    private KvReply? failed;
    private SessionToken seen = SessionToken.Empty;

    public override KvReply? Answer => failed ?? (missing > 0 ? null : new Watched([], seen));

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var shards = RangeShards.Of(watch.Range, configuration, hashing);
        parts = [.. shards.Select(shard => new ProbeShard(watch.Range, shard.Range))];
        missing = parts.Length;
        return parts;
    }

    public override KvRequest? Take(int part, KvReply reply)
    {
        if (reply is Compacted)
        {
            return new KeepChanges(parts[part].Shard);
        }

        missing--;
        seen = seen.With(reply.Mark);
        failed ??= reply switch
        {
            Watched => null,
            OutcomeUnknown => new Unavailable($"no leader answered for {SilentGroup ?? "a shard"} before the deadline"),
            _ => reply,
        };
        return null;
    }
}
