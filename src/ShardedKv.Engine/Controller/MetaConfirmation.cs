using ShardedKv.Core.Meta;

namespace ShardedKv.Actors.Controller;

/// <summary>What the cluster keeps of itself, or why it is not known for sure. Closed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record MetaConfirmation
{
    private MetaConfirmation()
    {
    }

    /// <summary>It lacks nothing that was acknowledged before it was asked for, at whichever node.</summary>
    public sealed record Confirmed(MetaState State) : MetaConfirmation;

    /// <summary>No replica of the meta group has confirmed it in time. It may be asked for again.</summary>
    public sealed record NotConfirmed(string Reason) : MetaConfirmation;
}
