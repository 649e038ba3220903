using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// Starts a watch by asking each of its shards for the current revision, so that the watch begins after all earlier
/// writes. A shard that nobody has watched recently is told to start keeping its changes.
/// </summary>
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

        // These are the same keys, but a probe waits for their locks even if the watch has no bounds.
        var keys = watch.Range with { From = watch.Range.From ?? Key.FromText("\0") };
        parts = [.. shards.Select(shard => new ProbeShard(keys, shard.Range))];
        missing = parts.Length;
        return parts;
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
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
