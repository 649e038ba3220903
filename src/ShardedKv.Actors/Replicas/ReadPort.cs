using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Lets other threads read a replica's store under its <see cref="ReadPermit"/>. The replica sends it to the
/// region when it starts.</summary>
internal sealed class ReadPort(GroupId group, GroupStore store, NodeClock clock)
    : IDeadLetterSuppression, INoSerializationVerificationNeeded
{
    private volatile GroupStore? _store = store;
    private volatile ReadPermit? _permit;
    private volatile bool _wasUsed;

    public GroupId Group => group;

    /// <summary>To be called before each of the replica's effects, and after the last.</summary>
    public void Publish(ReadPermit? permit)
    {
        // Readers on other processors keep this field in their caches until it is written.
        if (!ReferenceEquals(permit, _permit))
        {
            Interlocked.Exchange(ref _permit, permit);
        }
    }

    public void Close() => _store = null;

    /// <returns>Whether a read was answered since the last call.</returns>
    public bool TakeUse() => _wasUsed && Interlocked.Exchange(ref _wasUsed, false);

    /// <returns>Null if the read has to go to a replica's actor.</returns>
    public KvReply? TryRead(Get request, ClusterId cluster)
    {
        if (_permit is not { } permit || _store is not { } open)
        {
            return null;
        }

        var now = clock.Now;
        var reply = permit.IndexFor(request.Tier, now) is { } index
            ? open.ReadFromMemory(request, index, permit.LogTimeAt(now), cluster)
            : null;
        if (reply is not null && !_wasUsed)
        {
            _wasUsed = true;
        }

        return reply;
    }
}
