using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Messages;

/// <summary>To the node actor: answered with a <see cref="MetaConfirmation"/> within <paramref name="Wait"/>.</summary>
internal sealed record ConfirmedMetaQuery(TimeSpan Wait);

/// <summary>To a replica of g0: the node actor gets a <see cref="MetaConfirmed"/>, or nothing when no read can be confirmed.</summary>
/// <param name="Asker">The node that asks; null: this one.</param>
internal sealed record ConfirmMeta(NodeName? Asker, MetaQuestion Question);

/// <summary>To the node actor, from its replica of g0: that one's state after a linearizable read that began when it was asked.</summary>
internal sealed record MetaConfirmed(ConfirmMeta Asked, MetaState State);
