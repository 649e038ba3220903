using System.Collections.Immutable;

namespace ShardedKv.Engine.Routing;

/// <summary>
/// Whether the actors of this node's application may use the store. When others have given its actor system up, they may run again on another node, and two of each would write
/// to the same keys. Immutable; only a lapse of the membership lease can end, since a downed actor system does not come
/// back.</summary>
/// <remarks>
/// <para>Downed by Akka.Cluster, an actor system has certainly been replaced. Quarantined, it depends. With Akka.Cluster only a member that is downed, or is about to be, is quarantined by the
/// others, and one that was merely paused hears of the quarantine long before it hears that it is down.</para>
/// <para>Without Akka.Cluster a quarantine is an affair of two actor systems: a watch of one could not reach the other for a while. Nobody starts sharded entities elsewhere. After a short cut
/// each side may have quarantined the other, and refusing would turn a cut that has healed into an outage until all are restarted. So requests are served, and an application that replaces
/// actors by itself when a watch reports them as terminated says so in its settings.</para>
/// </remarks>
/// <param name="System">The name of this node's actor system. One with another name belongs to no cluster with it, and what it thinks of this one changes nothing.</param>
/// <param name="ClosesWhenQuarantined">What runs in a quarantined actor system may have been replaced.</param>
internal sealed record ApplicationFence(string System, bool ClosesWhenQuarantined)
{
    /// <summary>Actor systems that are named as those that have quarantined this one; the first that were heard of.</summary>
    public const int NamedMax = 3;

    private const string Remedy = "restart this process, or its actor system";

    private ImmutableArray<string> QuarantinedBy { get; init; } = [];

    private bool IsDowned { get; init; }

    /// <summary>Failover is on, and this member has had no membership lease yet. Requests wait for it.</summary>
    public bool AwaitsLease { get; init; }

    /// <summary>Why this member has lost its membership lease; null if it has not.</summary>
    public string? Lapse { get; init; }

    /// <summary>Why this member's store is not the one of its Akka cluster; null if nothing says so.</summary>
    public string? Foreign { get; init; }

    /// <summary>Why requests are refused, and the remedy; null: they are served.</summary>
    public string? Refusal =>
        Foreign is not null ? Foreign
        : Lapse is not null ? Lapse
        : IsDowned ? $"Akka.Cluster has downed this node, and its actors may have been started on another: {Remedy}"
        : ClosesWhenQuarantined && Quarantine is { } quarantine
            ? $"{quarantine}, and its actors may have been started on another: {Remedy}"
        : null;

    /// <summary>What is wrong with the actor system, whether requests are refused or not, and the remedy; null: nothing is known.</summary>
    public string? Fault => Refusal ?? (Quarantine is { } quarantine ? $"{quarantine}, and no message of Akka.Remote passes between them: {Remedy}" : null);

    private string? Quarantine => QuarantinedBy.IsEmpty ? null : $"this node is quarantined by the actor system at {string.Join(", ", QuarantinedBy)}";

    /// <summary>Another actor system takes nothing from this one any more. It says so at each attempt to connect.</summary>
    /// <param name="system">Its name.</param>
    /// <param name="address">host:port.</param>
    /// <returns>The same object when that is no news.</returns>
    public ApplicationFence QuarantinedAt(string system, string address) =>
        system != System || QuarantinedBy.Length == NamedMax || QuarantinedBy.Contains(address) ? this : this with { QuarantinedBy = QuarantinedBy.Add(address) };

    /// <summary>Akka.Cluster has removed this node from its members against its will.</summary>
    public ApplicationFence Downed() => this with { IsDowned = true };
}
