using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>The result of a linearizable read of the meta group's state. The nested records are the only
/// cases.</summary>
internal abstract record MetaConfirmation
{
    private MetaConfirmation()
    {
    }

    /// <summary>The state contains every change that any node acknowledged before the read was requested.</summary>
    public sealed record Confirmed(MetaState State) : MetaConfirmation;

    /// <summary>The state could not be confirmed, because of a timeout or too many waiting callers. The caller may
    /// retry.</summary>
    public sealed record NotConfirmed(string Reason) : MetaConfirmation;
}
