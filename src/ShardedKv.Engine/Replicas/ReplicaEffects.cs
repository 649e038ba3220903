using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Apply the committed entry, and reply to the clients that wait for its commands. If the entry has tags, call
/// <c>HandOffApplied</c> for each <see cref="HandOffReply"/>. Then call <c>Applied</c>.</summary>
/// <param name="Tags">The tag of each command in the entry's batch, in order. Empty if the entry was not proposed
/// here.</param>
/// <param name="Origins">The origin that gets the reply to each command, with one element for each tag. It is the
/// default value for a command that the group proposed itself.</param>
internal sealed record ApplyEntry<TOrigin>(
    Entry Entry, ImmutableArray<ProposalTag> Tags, ImmutableArray<TOrigin?> Origins) : DriverEffect;

/// <summary>Send this reply to each of the origins. Their requests get no other answer.</summary>
internal sealed record AnswerRequests<TOrigin>(ImmutableArray<TOrigin> Origins, KvReply Reply) : DriverEffect;

/// <summary>Send the message to the group that has asked for a shard.</summary>
internal sealed record AnswerGroup<TOrigin>(TOrigin Origin, GroupId Group, HandOffMessage Answer) : DriverEffect;

/// <summary>Answer another group's request for a shard from the store as it is now or later
/// (<c>ShardGroupMachine.Answer</c>), and then call <c>ShardRead</c>.</summary>
/// <param name="Log">The result of <see cref="RaftDriver.LogFor"/> for the request.</param>
internal sealed record ReadShard<TOrigin>(
    TOrigin Origin, GroupId Group, HandOffMessage Question, IReadOnlyList<Entry>? Log) : DriverEffect;

/// <summary>Search the store for abandoned transactions (<c>ShardGroupMachine.FindUnfinished</c>), and pass each to a
/// region, which finishes it.</summary>
/// <param name="Now">The group's log time.</param>
internal sealed record FindUnfinished(LogTime Now) : DriverEffect;

/// <summary>The last effect: the replica has stopped, and this instance cannot be restarted. Drop the snapshots that it
/// has made or is fetching.</summary>
internal sealed record ReplicaStops(StopCause End, string Reason) : DriverEffect;

/// <summary>Log that the copy of a shard does not match its source. The shard is copied again.</summary>
internal sealed record CopyDiffers(ShardId Shard) : DriverEffect;
