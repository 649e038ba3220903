using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>An action that <see cref="NodeCore{TActor, TAsker}"/> asks its caller to perform.</summary>
internal abstract record NodeEffect
{
    private NodeEffect()
    {
    }

    /// <summary>
    /// Wraps an effect of the node's cluster membership. A request to save a record becomes <see cref="SaveBootstrap"/>
    /// instead.
    /// </summary>
    public sealed record OfEntry(BootstrapEffect Effect) : NodeEffect;

    /// <summary>
    /// Wraps an effect of the node's dealings with the meta group. The core itself handles a request to adopt a state.
    /// </summary>
    public sealed record OfCluster(ClusterEffect Effect) : NodeEffect;

    /// <summary>
    /// Wraps an effect of <see cref="NodeReplicas{TActor}"/>. The caller reports the outcome directly to that class.
    /// </summary>
    public sealed record OfReplicas(HostingEffect Effect) : NodeEffect;

    /// <summary>
    /// Asks the caller to write the record durably, and to set <see cref="IsSaved"/> if that succeeded.
    /// </summary>
    public sealed record SaveBootstrap(BootstrapRecord Record) : NodeEffect
    {
        public bool IsSaved { get; set; }
    }

    /// <summary>
    /// Asks the caller to write an encoded state of the meta group durably, and to set <see cref="IsSaved"/> if that
    /// succeeded.
    /// </summary>
    public sealed record SaveState(ReadOnlyMemory<byte> Bytes) : NodeEffect
    {
        public bool IsSaved { get; set; }
    }

    /// <summary>
    /// Asks the caller to create links to the nodes in a new state. This is the first effect of applying a state.
    /// </summary>
    public sealed record Connect(MetaState State) : NodeEffect;

    /// <summary>Asks the caller to send the state to the running replicas.</summary>
    public sealed record TellReplicas(MetaState State) : NodeEffect;

    /// <summary>Asks the caller to give the state to the region, which routes requests by it.</summary>
    public sealed record Route(MetaState State) : NodeEffect;

    /// <summary>
    /// Asks the caller to publish the state to code outside the node actor, such as logins. Any save that the state
    /// needs comes before this effect.
    /// </summary>
    public sealed record Publish(MetaState State) : NodeEffect;

    /// <summary>Reports that this node's replica has become the leader of the group.</summary>
    public sealed record Elected(GroupId Group) : NodeEffect;

    /// <summary>
    /// Asks the caller to call <see cref="NodeCore{TActor, TAsker}.Reconcile"/> before the next tick, unless such a call
    /// is already scheduled.
    /// </summary>
    public sealed record DirectSoon : NodeEffect;

    /// <summary>Asks the caller to tell the region whether to accept requests.</summary>
    /// <param name="Refusal">The reason to refuse requests at once, or null to accept them.</param>
    public sealed record Admit(string? Refusal, bool IsDrained = false) : NodeEffect;

    /// <summary>Asks the caller to tell the other nodes that this one is stopping, and to close the links.</summary>
    public sealed record SayGoodbye : NodeEffect;
}
