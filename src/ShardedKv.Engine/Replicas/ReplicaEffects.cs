using System.Collections.Immutable;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Apply the entry and answer whoever waits for its commands; then tell HandOffApplied for each <see cref="HandOffReply"/> of an entry that has tags, and Applied after it.</summary>
/// <param name="Tags">Tags[i] names command i of the entry's batch; empty when nobody here waits for this entry.</param>
/// <param name="Origins">Origins[i] gets the answer to command i; the default where the group itself proposed it. As many as tags.</param>
internal sealed record ApplyEntry<TOrigin>(Entry Entry, ImmutableArray<ProposalTag> Tags, ImmutableArray<TOrigin?> Origins) : LifeEffect;

/// <summary>The one answer that each of these requests gets.</summary>
internal sealed record AnswerRequests<TOrigin>(ImmutableArray<TOrigin> Origins, KvReply Reply) : LifeEffect;

/// <summary>Send the message to the group that has asked for a shard.</summary>
internal sealed record AnswerGroup<TOrigin>(TOrigin Origin, GroupId Group, HandOffMessage Answer) : LifeEffect;

/// <summary>Answer the group's question from the store as it is now, or later (ShardGroupMachine.Answer); then tell ShardRead.</summary>
/// <param name="Log">As <see cref="ReplicaLife.LogFor"/> gives it.</param>
internal sealed record ReadShard<TOrigin>(TOrigin Origin, GroupId Group, HandOffMessage Question, IReadOnlyList<Entry>? Log) : LifeEffect;

/// <summary>Look which transactions nobody goes on with (ShardGroupMachine.FindUnfinished), in the store as it is now or later, and have a region do each.</summary>
/// <param name="Now">The group's log time.</param>
internal sealed record FindUnfinished(LogTime Now) : LifeEffect;

/// <summary>The last effect: the replica has ended, and is not restarted in place. Snapshots that were made or are being fetched are dropped with it.</summary>
internal sealed record ReplicaStops(LifeEnd End, string Reason) : LifeEffect;

/// <summary>For the log: what was copied of the shard is not what its source has, and is copied again.</summary>
internal sealed record CopyDiffers(ShardId Shard) : LifeEffect;
