using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Collections;

/// <summary>Carries out <see cref="VersionFence.RaiseAll"/> by writing the version to every shard that can hold the
/// collection. That is idempotent, so its steps have no request IDs.</summary>
internal sealed class FenceCoordinator(Key name, ReadOnlyMemory<byte> version) : Coordinator
{
    private int _missing;
    private KvReply? _answer;

    public override bool IsScan => false;

    public override KvReply? Answer => _missing > 0 ? null : _answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var shards = RangeShards.Of(new CollectionKeys(name).Values, configuration, hashing);
        _missing = shards.Length;
        return [.. shards.Select(shard => new Put(Key.Of(VersionFence.KeyIn(shard.Range, name.Span)), version))];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        (_missing, _answer) = (_missing - 1, _answer is null or Done ? reply : _answer);
        return null;
    }
}
