using Akka.Actor;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Time;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Nodes;

/// <summary>What a node is started with.</summary>
/// <param name="Directory">Disposed of when the node ends.</param>
/// <param name="Meter">Disposed of when the node ends.</param>
/// <param name="End">Written when the node ends.</param>
/// <param name="Door">Where other nodes connect; null: nowhere.</param>
/// <param name="Placement">Written by the node, read by the application.</param>
/// <param name="Condition">Written by the node, read by health checks and by the cleaning of large values.</param>
internal sealed record NodeSpec(
    ShardedKvSettings Settings, DataDirectory Directory, NodeClock Clock, IActorRef Region, SharedFence Fence, NodeMeter Meter, NodeEnd End, LinkDoor? Door, SharedPlacement Placement,
    NodeCondition Condition, NodeCalls Calls, RegionPartitions Regions, ClientLoads Clients);
