namespace ShardedKv.Engine.Failover;

/// <summary>An event that a <see cref="MemberLease"/> reports to its process.</summary>
internal abstract record MemberLeaseEvent
{
    private MemberLeaseEvent()
    {
    }

    /// <summary>The member has a lease, for the first time or again.</summary>
    public sealed record Granted : MemberLeaseEvent;

    /// <summary>The lease has run out. The member's entities have to stop, and its requests have to end.</summary>
    public sealed record Lapsed : MemberLeaseEvent;

    /// <summary>Another member is dead, and has to be downed.</summary>
    public sealed record Declared(Verdict Verdict) : MemberLeaseEvent;

    /// <summary>
    /// Another member has long been reachable without ever holding a lease, so it probably does not have failover
    /// enabled.
    /// </summary>
    public sealed record Leaseless(string Address) : MemberLeaseEvent;

    /// <summary>This member is dead, and has to shut down.</summary>
    /// <param name="Verdict">Null if the meta group no longer keeps it.</param>
    public sealed record Dead(Verdict? Verdict) : MemberLeaseEvent;
}
