using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// An action that the bootstrap logic asks its caller to perform. The caller performs the actions in order. Only this
/// assembly can add cases.
/// </summary>
internal abstract record BootstrapEffect
{
    private protected BootstrapEffect()
    {
    }
}

/// <summary>Asks the caller to write the record durably, and then to call <c>Persisted</c>.</summary>
internal sealed record PersistBootstrap(BootstrapRecord Record) : BootstrapEffect;

/// <summary>
/// Asks the caller to send the record to a peer. The message may be lost, because it is sent again after the peer's
/// next hello.
/// </summary>
internal sealed record SendBootstrap(NodeName To, BootstrapRecord Record) : BootstrapEffect;

/// <summary>
/// Reports that the cluster which this node would create already exists. Either it was created without this node, or
/// this node has since lost its data directory. The node joins as a new node (see <see cref="Joiner"/>). This is
/// reported once.
/// </summary>
/// <param name="Member">The node that reported the cluster.</param>
internal sealed record ClusterIsThere(NodeName Member, ClusterId Cluster) : BootstrapEffect;

/// <summary>
/// Reports a problem that waiting cannot fix, for the operator. It is reported once for each node that it concerns, and
/// again only if the reason changes.
/// </summary>
internal sealed record RefuseBootstrap(string Reason) : BootstrapEffect;

/// <summary>
/// Reports, once, that the bootstrap record is durable on this node. If the record lists the node, it now starts its
/// replica of the meta group.
/// </summary>
internal sealed record Bootstrapped(BootstrapRecord Record) : BootstrapEffect;

/// <summary>
/// Warns the operator that a peer is not accepted as the member that it claims to be. This node keeps running.
/// </summary>
internal sealed record DistrustPeer(string Reason) : BootstrapEffect;

/// <summary>
/// Reports, once, that another process runs with a copy of this data directory. This node's replicas must stop sending
/// messages and serving data.
/// </summary>
internal sealed record NodeIsCopied(string Reason) : BootstrapEffect;

/// <summary>Reports, once, that this version does not support the cluster's feature level.</summary>
internal sealed record ProgramIsOutdated(string Reason) : BootstrapEffect;

/// <summary>Reports, once, that this node has been drained and is no longer a member of the cluster.</summary>
internal sealed record NodeIsDrained(string Reason) : BootstrapEffect;
