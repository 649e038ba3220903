using Akka.Actor;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Placements;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Time;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>Holds the settings and shared objects with which a node is started.</summary>
/// <param name="Directory">The data directory, which the node disposes of when it stops.</param>
/// <param name="Meter">The node's metrics, which it disposes of when it stops.</param>
/// <param name="End">Receives the reason when the node stops.</param>
/// <param name="Acceptor">The listener for other nodes' connections, or null if the node has no links.</param>
/// <param name="Placement">The placement that the node publishes to the application.</param>
/// <param name="Condition">The findings that the node publishes to health checks and to the cleaning of large
/// values.</param>
internal sealed record NodeSpec(
    ShardedKvSettings Settings, DataDirectory Directory, NodeClock Clock, IActorRef Region, SharedFence Fence,
    NodeMeter Meter, NodeEnd End, LinkAcceptor? Acceptor, SharedPlacement Placement,
    NodeCondition Condition, NodeCalls Calls, RegionPartitions Regions, ClientLoads Clients, IActorRef ControllerProxy);
