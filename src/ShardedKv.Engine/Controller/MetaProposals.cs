using ShardedKv.Core.Configurations;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Takes a node's own commands to where g0 is led. They may get lost on the way; whoever wants one sees in g0's state whether it was applied, and
/// proposes it again.</summary>
/// <param name="mustWait">Where g0 is led: the command is not to be proposed now. For example, it would register a
/// second process under a node's name, or raise the feature level above what some node supports.</param>
internal sealed class MetaProposals(Queue<ClusterEffect> effects, Func<MetaCommand, bool> mustWait)
{
    // To where g0 is led by one step at most: two nodes that each think that the other leads would pass it on for ever.
    private const byte FirstHand = 0;
    private const byte PassedOn = 1;

    /// <param name="local">This node's replica of g0; null: it has none.</param>
    /// <param name="other">Who may know more where this node knows no leader.</param>
    public void Propose(MetaCommand command, MetaReplica? local, NodeName? other)
    {
        var bytes = MetaCommandCodec.Encode(command);
        if (local is { Leads: not null })
        {
            effects.Enqueue(new ClusterEffect.Propose(bytes));
        }
        else if ((local?.Leader ?? other) is { } asked)
        {
            effects.Enqueue(new ClusterEffect.Tell(asked, ClusterMessageKind.Propose, (byte[])[FirstHand, .. bytes]));
        }
    }

    /// <exception cref="CoreFormatException">The message holds no command that a node may propose by itself.</exception>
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
            // Registered, a second process under a node's name would take the first one's place. It asks again, and the first may have ended by then.
            if (!mustWait(command))
            {
                effects.Enqueue(new ClusterEffect.Propose(bytes));
            }
        }
        else if (message.Span[0] == FirstHand && local?.Leader is { } leader)
        {
            effects.Enqueue(new ClusterEffect.Tell(leader, ClusterMessageKind.Propose, (byte[])[PassedOn, .. bytes.Span]));
        }
    }
}
