using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Recoveries;

/// <summary>To the node actor, which answers with a <see cref="SurveyDraft"/>.</summary>
internal sealed record SurveyQuery;

/// <summary>A survey that lacks the findings of its replicas.</summary>
/// <param name="Running">The actors to send a <see cref="FindingsQuery"/>.</param>
internal sealed record SurveyDraft(NodeSurvey Survey, ImmutableDictionary<GroupId, IActorRef> Running);

/// <summary>To a replica, which answers with its <see cref="ReplicaFindings"/>.</summary>
internal sealed record FindingsQuery;
