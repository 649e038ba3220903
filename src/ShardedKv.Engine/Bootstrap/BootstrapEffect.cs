using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Bootstrap;

/// <summary>What the shell carries out, in order. Closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record BootstrapEffect
{
    private protected BootstrapEffect()
    {
    }
}

/// <summary>Make the record durable, then tell Persisted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PersistBootstrap(BootstrapRecord Record) : BootstrapEffect;

/// <summary>May get lost: it goes again when the peer is seen again.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SendBootstrap(NodeName To, BootstrapRecord Record) : BootstrapEffect;

/// <summary>The cluster that this node would make, or wait for, is there: it was made with this node, whose data directory was lost, or without it. The cluster takes it in
/// as a new node (<see cref="Joiner"/>). Once.</summary>
/// <param name="Member">Who says so.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClusterIsThere(NodeName Member, ClusterId Cluster) : BootstrapEffect;

/// <summary>Something is wrong that no waiting mends; tell the operator. Once for each node that it is about, until its reason changes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RefuseBootstrap(string Reason) : BootstrapEffect;

/// <summary>The record is durable here: the node starts its replica of g0. Once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Bootstrapped(BootstrapRecord Record) : BootstrapEffect;

/// <summary>Another node is not taken for the member that it says it is; tell the operator. This node goes on.</summary>
internal sealed record DistrustPeer(string Reason) : BootstrapEffect;

/// <summary>The replicas here are another process's: nothing that they say may be heard, and nobody may be told what they hold. Once.</summary>
internal sealed record NodeIsCopied(string Reason) : BootstrapEffect;

/// <summary>This program knows too little to take part. Once.</summary>
internal sealed record ProgramIsOutdated(string Reason) : BootstrapEffect;

/// <summary>The cluster has let this node go. Once.</summary>
internal sealed record NodeIsDrained(string Reason) : BootstrapEffect;
