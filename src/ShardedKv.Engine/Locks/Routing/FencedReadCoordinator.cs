using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Locks;

/// <summary>Reads a key for the holder of a lock. The key's shard has to remember the lock from then on, so the read goes through its log.</summary>
internal sealed class FencedReadCoordinator(Get whole) : Coordinator
{
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) => [new Batch([new Get(whole.Key)]) { Holding = whole.Holding }];

    public override KvRequest? Take(int part, KvReply reply)
    {
        answer = reply is BatchDone { Replies: [var read] } ? read with { Mark = reply.Mark } : reply;
        return null;
    }
}
