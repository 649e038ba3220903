using Akka.Actor;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Actors.Messages;

/// <summary>To a link: one step of a snapshot's way between two replicas. May be dropped; who fetches asks again.</summary>
/// <param name="From">The replica that speaks.</param>
internal sealed record SendSnapshot(GroupId Group, ReplicaId From, ReplicaId To, SnapshotId Id, SnapshotStep Step);

/// <summary>To a replica: such a step came from a peer.</summary>
/// <param name="Link">Takes the answer.</param>
internal sealed record SnapshotArrived(IActorRef Link, SendSnapshot Sent);

/// <summary>To the applier: put the staged store in the place of the one in use; answered by Swapped, NotInstalled or Failed.</summary>
internal sealed record SwapStoreTo(SnapshotReference Snapshot, string Path);
