using System.Collections.Immutable;

namespace ShardedKv.Engine.Routing;

/// <summary>Decides whether the application's actors on this node may use the store. Once other nodes have given up on
/// this actor system, its actors may be started again elsewhere, and two instances of each would write to the same
/// keys.</summary>
/// <remarks>
/// <para>The record is immutable. A lapse of the membership lease can end, but being downed or quarantined is
/// permanent, because such an actor system does not come back.</para>
/// <para>An actor system that Akka.Cluster has downed has certainly been replaced. With Akka.Cluster a quarantine means
/// the same, because the others quarantine only a member that is downed or is about to be. A member that was merely
/// paused learns of the quarantine long before it learns that it is down.</para>
/// <para>Without Akka.Cluster, a quarantine concerns only two actor systems: the death watch of one could not reach the
/// other for a while, and nothing starts sharded entities elsewhere. After a short partition each side may have
/// quarantined the other, so refusing requests would turn a healed partition into an outage until all nodes are
/// restarted. Requests are therefore served. An application that replaces actors itself when a death watch reports them
/// as terminated must say so in its settings.</para>
/// </remarks>
/// <param name="System">The name of this node's actor system. A quarantine by an actor system with another name is
/// ignored, because the two cannot be in one cluster.</param>
/// <param name="ClosesWhenQuarantined">Whether a quarantine makes the node refuse requests, because its actors may have
/// been replaced.</param>
internal sealed record ApplicationFence(string System, bool ClosesWhenQuarantined)
{
    /// <summary>The most quarantining actor systems that a message names. The first ones to be reported are
    /// kept.</summary>
    public const int QuarantinersNamedMax = 3;

    private const string Remedy = "restart this process, or its actor system";

    private ImmutableArray<string> QuarantinedBy { get; init; } = [];

    private bool IsDowned { get; init; }

    /// <summary>True while failover is on and this member has not had a membership lease yet. Requests wait for the
    /// lease.</summary>
    public bool AwaitsLease { get; init; }

    /// <summary>Why this member has lost its membership lease; null if it has not.</summary>
    public string? LeaseLapseReason { get; init; }

    /// <summary>Why this member's store is not the store of its Akka cluster; null if no mismatch is known.</summary>
    public string? ForeignStoreReason { get; init; }

    /// <summary>Why requests are refused, and the remedy; null if they are served.</summary>
    public string? RefusalReason =>
        ForeignStoreReason is not null ? ForeignStoreReason
        : LeaseLapseReason is not null ? LeaseLapseReason
        : IsDowned ? $"Akka.Cluster has downed this node, and its actors may have been started on another: {Remedy}"
        : ClosesWhenQuarantined && Quarantine is { } quarantine
            ? $"{quarantine}, and its actors may have been started on another: {Remedy}"
        : null;

    /// <summary>What is wrong with the actor system, and the remedy, even if requests are still served. It is null if
    /// no fault is known.</summary>
    public string? FaultReason =>
        RefusalReason ?? (Quarantine is { } quarantine
            ? $"{quarantine}, and no message of Akka.Remote passes between them: {Remedy}"
            : null);

    private string? Quarantine =>
        QuarantinedBy.IsEmpty
            ? null
            : $"this node is quarantined by the actor system at {string.Join(", ", QuarantinedBy)}";

    /// <summary>Records that another actor system has quarantined this one. Akka.Remote reports that again at each
    /// attempt to connect.</summary>
    /// <param name="system">The name of the other actor system.</param>
    /// <param name="address">Its address, as host:port.</param>
    /// <returns>The same instance if nothing has changed.</returns>
    public ApplicationFence QuarantinedAt(string system, string address) =>
        system != System || QuarantinedBy.Length == QuarantinersNamedMax || QuarantinedBy.Contains(address)
            ? this
            : this with { QuarantinedBy = QuarantinedBy.Add(address) };

    /// <summary>Records that Akka.Cluster has removed this node although it did not ask to leave.</summary>
    public ApplicationFence Downed() => this with { IsDowned = true };
}
