using ShardedKv.Core.Configurations;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Forwards a node's commands to the leader of g0. A command may be lost, so its sender checks g0's state and
/// proposes it again if it was not applied.</summary>
/// <param name="received">Gets each command that arrives at the leader of g0.</param>
internal sealed class MetaProposals(Queue<ClusterEffect> effects, Action<MetaCommand> received)
{
    // A proposal is forwarded at most once. Two nodes that each believe that the other leads would otherwise loop.
    private const byte NotForwarded = 0;
    private const byte Forwarded = 1;

    /// <summary>Proposes the command locally if this node leads g0, and otherwise sends it towards the
    /// leader.</summary>
    /// <param name="local">This node's replica of g0, or null if it has none.</param>
    /// <param name="other">The node to send the command to if this node knows no leader.</param>
    public void Propose(MetaCommand command, MetaReplica? local, NodeName? other)
    {
        var bytes = MetaCommandCodec.Encode(command);
        if (local is { Leads: not null })
        {
            effects.Enqueue(new ClusterEffect.Propose(bytes));
        }
        else if ((local?.Leader ?? other) is { } asked)
        {
            effects.Enqueue(
                new ClusterEffect.Tell(asked, ClusterMessageKind.Propose, (byte[])[NotForwarded, .. bytes]));
        }
    }

    /// <summary>Proposes or forwards a command from another node.</summary>
    /// <exception cref="CoreFormatException">The message is not a command, or is one that only the leader of g0 may
    /// propose.</exception>
    public void Receive(ReadOnlyMemory<byte> message, MetaReplica? local)
    {
        var bytes = message[1..];
        var command = MetaCommandCodec.Decode(bytes);
        if (command is not (RegisterNode or SubmitOperation or ReplaceAccess or ChangeOrigin or RaiseLevel))
        {
            throw new CoreFormatException("only the meta group's leader may propose this command");
        }

        if (local is { Leads: not null })
        {
            received(command);
        }
        else if (message.Span[0] == NotForwarded && local?.Leader is { } leader)
        {
            effects.Enqueue(
                new ClusterEffect.Tell(leader, ClusterMessageKind.Propose, (byte[])[Forwarded, .. bytes.Span]));
        }
    }
}
