using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Controller;

/// <summary>To the node actor: have the group led from another node, if it can be. There is no answer; placements tell what came of it.</summary>
/// <param name="From">Leads it now.</param>
/// <param name="To"><c>host:port</c> of the node's actor system.</param>
internal sealed record MoveLeader(GroupId Group, NodeName From, string To);
