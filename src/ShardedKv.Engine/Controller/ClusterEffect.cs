using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>What a <see cref="ClusterNode{TAsker}"/> has done. Closed.</summary>
internal abstract record ClusterEffect
{
    private ClusterEffect()
    {
    }

    public sealed record Tell(NodeName To, ClusterMessageKind Kind, ReadOnlyMemory<byte> Body) : ClusterEffect;

    /// <summary>To this node's replica of g0, which leads.</summary>
    public sealed record Propose(ReadOnlyMemory<byte> Command) : ClusterEffect;

    /// <summary>This node's replica of g0 is to confirm its state; <see cref="ClusterNode{TAsker}.Confirmed"/> follows, or nothing.</summary>
    /// <param name="Asker">The node that asks; null: this one.</param>
    public sealed record Confirm(NodeName? Asker, MetaQuestion Question) : ClusterEffect;

    /// <summary>Another node has told of it. It is to be kept, and then followed if it is newer.</summary>
    public sealed record Adopt(MetaState State, ReadOnlyMemory<byte> Bytes) : ClusterEffect;

    /// <summary>The state that the node follows is to be written to its data directory.</summary>
    public sealed record Save(ReadOnlyMemory<byte> Bytes) : ClusterEffect;

    /// <summary>Write how long this node has waited for its feature level to its data directory.</summary>
    /// <param name="Waited">Null deletes what was written.</param>
    public sealed record SaveLevelWait(TimeSpan? Waited) : ClusterEffect;

    /// <summary>All nodes that are there are to say how they and their groups are.</summary>
    public sealed record AskReports : ClusterEffect;

    /// <summary>The leader of a group is to hand over.</summary>
    /// <param name="From">Where the group is led.</param>
    public sealed record HandOver(LeaderMove Move, NodeName From) : ClusterEffect;

    /// <summary>Tell operators what the balancer is moving, and why.</summary>
    public sealed record Explain(string Text) : ClusterEffect;

    /// <summary>Log that an operation is given up, because nobody may be waiting for its outcome.</summary>
    public sealed record Warn(string Text) : ClusterEffect;

    /// <summary>This node has become ready for the first time, and must not count as new after a restart.</summary>
    public sealed record Arrived : ClusterEffect;

    public sealed record AnswerOperation<TAsker>(TAsker Asker, OperationAnswer Answer) : ClusterEffect;

    public sealed record AnswerState<TAsker>(TAsker Asker, MetaConfirmation Answer) : ClusterEffect;
}
