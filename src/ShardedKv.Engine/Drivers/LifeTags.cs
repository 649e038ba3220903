namespace ShardedKv.Engine.Drivers;

/// <summary>Identifies a proposal. The caller chooses it, and it must be unique within one
/// <see cref="RaftDriver"/>.</summary>
internal readonly record struct ProposalTag(long Value)
{
    public override string ToString() => $"proposal{Value}";
}

/// <summary>Identifies a read. The caller chooses it, and it must be unique within one
/// <see cref="RaftDriver"/>.</summary>
internal readonly record struct ReadTag(long Value)
{
    public override string ToString() => $"read{Value}";
}

/// <summary>Identifies a membership change. The caller chooses it, and it must be unique within one
/// <see cref="RaftDriver"/>.</summary>
internal readonly record struct MembershipTag(long Value)
{
    public override string ToString() => $"membership{Value}";
}

/// <summary>Identifies a leadership transfer. The caller chooses it, and it must be unique within one
/// <see cref="RaftDriver"/>.</summary>
internal readonly record struct TransferTag(long Value)
{
    public override string ToString() => $"transfer{Value}";
}
