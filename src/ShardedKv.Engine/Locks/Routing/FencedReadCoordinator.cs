using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Locks;

/// <summary>
/// Runs a get that carries a fencing token. The key's shard must remember the token from then on, so the get is sent as
/// a batch, which goes through the shard's log.
/// </summary>
internal sealed class FencedReadCoordinator(Get whole) : Coordinator
{
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) =>
        [new Batch([new Get(whole.Key)]) { Holding = whole.Holding }];

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        answer = reply is BatchDone { Replies: [var read] } ? read with { Mark = reply.Mark } : reply;
        return null;
    }
}
