using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>An action that a <see cref="ClusterNode{TAsker}"/> asks its caller to carry out. The nested records are the
/// only cases.</summary>
internal abstract record ClusterEffect
{
    private ClusterEffect()
    {
    }

    /// <summary>Send a message to another node. It may be lost.</summary>
    public sealed record Tell(NodeName To, ClusterMessageKind Kind, ReadOnlyMemory<byte> Body) : ClusterEffect;

    /// <summary>Propose the command to this node's replica of g0, which is the leader.</summary>
    public sealed record Propose(ReadOnlyMemory<byte> Command) : ClusterEffect;

    /// <summary>Make a linearizable read on this node's replica of g0, and pass the state to
    /// <see cref="ClusterNode{TAsker}.Confirmed"/>. If the read fails, no call is needed.</summary>
    /// <param name="Asker">The node that asked, or null if this node did.</param>
    public sealed record Confirm(NodeName? Asker, MetaQuestion Question) : ClusterEffect;

    /// <summary>Another node has sent this state. Save it, and then apply it if it is newer than the current
    /// one.</summary>
    public sealed record Adopt(MetaState State, ReadOnlyMemory<byte> Bytes) : ClusterEffect;

    /// <summary>Write the node's current state of g0 to its data directory.</summary>
    public sealed record Save(ReadOnlyMemory<byte> Bytes) : ClusterEffect;

    /// <summary>Write how long this node has waited for its feature level to its data directory.</summary>
    /// <param name="Waited">Null deletes what was written.</param>
    public sealed record SaveLevelWait(TimeSpan? Waited) : ClusterEffect;

    /// <summary>Stop this node's controller, if it has one, and start one for this term of g0.</summary>
    /// <param name="Term">Null if the node no longer leads g0.</param>
    public sealed record ReplaceController(Raft.Term? Term) : ClusterEffect;

    /// <summary>Send the controller a message, and pass its answer to
    /// <see cref="ClusterNode{TAsker}.ControllerAnswered"/> unless it was replaced in between.</summary>
    public sealed record TellController(ControllerInput Input) : ClusterEffect;

    /// <summary>Ask all reachable nodes for a report on themselves and their groups.</summary>
    public sealed record AskReports : ClusterEffect;

    /// <summary>Ask a group's leader to transfer its leadership.</summary>
    /// <param name="From">The node that leads the group now.</param>
    public sealed record HandOver(LeaderMove Move, NodeName From) : ClusterEffect;

    /// <summary>Tell operators what the balancer is moving, and why.</summary>
    public sealed record Explain(string Text) : ClusterEffect;

    /// <summary>Log a warning about an operation's outcome, because no caller may be waiting to receive it.</summary>
    public sealed record Warn(string Text) : ClusterEffect;

    /// <summary>This node has become ready for the first time, and must not count as new after a restart.</summary>
    public sealed record Arrived : ClusterEffect;

    /// <summary>Tell the replicas whether they must refuse writes, and only then tell the other nodes.</summary>
    public sealed record AnnounceLastPoint(LastPointStep Step) : ClusterEffect;

    /// <summary>Have a restore point begun, and pass its outcome to <see cref="ClusterNode{TAsker}.LastPointEnded"/>.
    /// </summary>
    public sealed record TakeLastPoint : ClusterEffect;

    /// <summary>Answer a caller that asked for a cluster operation.</summary>
    public sealed record AnswerOperation<TAsker>(TAsker Asker, OperationAnswer Answer) : ClusterEffect;

    /// <summary>Answer a caller that asked for the confirmed state of g0.</summary>
    public sealed record AnswerState<TAsker>(TAsker Asker, MetaConfirmation Answer) : ClusterEffect;
}
