using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>What a <see cref="NodeCore{TActor, TAsker}"/> has its shell do.</summary>
internal abstract record NodeEffect
{
    private NodeEffect()
    {
    }

    /// <summary>Any effect of the node's entry, except that it is to save a record.</summary>
    public sealed record OfEntry(BootstrapEffect Effect) : NodeEffect;

    /// <summary>Any effect of the node's dealings with g0, except that it is to adopt a state.</summary>
    public sealed record OfCluster(ClusterEffect Effect) : NodeEffect;

    /// <summary>An effect of the node's replicas, whose outcome the shell tells them directly.</summary>
    public sealed record OfReplicas(HostingEffect Effect) : NodeEffect;

    /// <summary>Make the record durable, and set <see cref="IsSaved"/> if the disk has taken it.</summary>
    public sealed record SaveBootstrap(BootstrapRecord Record) : NodeEffect
    {
        public bool IsSaved { get; set; }
    }

    /// <summary>Make this state of g0 durable, and set <see cref="IsSaved"/> if the disk has taken it.</summary>
    public sealed record SaveState(ReadOnlyMemory<byte> Bytes) : NodeEffect
    {
        public bool IsSaved { get; set; }
    }

    /// <summary>The node has begun to follow this state. Link it to the nodes that the state names.</summary>
    public sealed record Connect(MetaState State) : NodeEffect;

    /// <summary>Tell the state to the replicas that run now.</summary>
    public sealed record TellReplicas(MetaState State) : NodeEffect;

    /// <summary>The region may route requests by this state.</summary>
    public sealed record Route(MetaState State) : NodeEffect;

    /// <summary>The state is as durable as it has to be. Show it to the code outside the node, such as logins.</summary>
    public sealed record Publish(MetaState State) : NodeEffect;

    /// <summary>This node's replica has become the leader of the group.</summary>
    public sealed record Elected(GroupId Group) : NodeEffect;

    /// <summary>Call <see cref="NodeCore{TActor, TAsker}.Direct"/> before the next tick, unless that is planned.
    /// </summary>
    public sealed record DirectSoon : NodeEffect;

    /// <summary>Tell the region whether to take requests.</summary>
    /// <param name="Refusal">Why it refuses them at once; null if it takes them.</param>
    public sealed record Admit(string? Refusal, bool IsDrained = false) : NodeEffect;

    /// <summary>Tell the other nodes that this one stops, and end the links.</summary>
    public sealed record SayGoodbye : NodeEffect;
}
