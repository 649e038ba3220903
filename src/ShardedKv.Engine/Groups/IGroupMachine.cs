using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Integrity;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>The reply to one command of a log entry. <paramref name="Position"/> is the command's index in the entry's
/// batch.</summary>
internal readonly record struct ApplyResult(int Position, GroupReply Reply);

/// <summary>The state machine of a Raft group, which applies committed entries to the group's store.</summary>
/// <remarks>Only one thread at a time, the applying thread, may call its methods. The store holds the authoritative
/// state, and the machine only caches it.</remarks>
internal interface IGroupMachine
{
    /// <summary>Applies the next entry as one store batch, so that the store never holds a part of an entry. An entry
    /// that the store has applied already is skipped and has no results. An entry that leaves a gap violates an
    /// invariant.</summary>
    /// <returns>One result for each command, in order. No-op and membership entries have none.</returns>
    /// <exception cref="Core.Wire.CoreFormatException">This version is too old for the entry, so the replica must
    /// stop.</exception>
    ImmutableArray<ApplyResult> Apply(Entry entry);

    /// <summary>Like <see cref="Apply"/>, but keeps internal reply types instead of converting them to public
    /// ones.</summary>
    internal ImmutableArray<ApplyResult> ApplyEntry(Entry entry) => Apply(entry);

    /// <summary>The log time of the newest applied entry. It may be read from any thread.</summary>
    LogTime LogTime { get; }

    /// <summary>Returns the store's hashes as of the newest applied entry. Call it on the applying thread.</summary>
    StateCheckpoint Checkpoint();

    /// <summary>Starts to recompute the hashes from the store's rows while entries continue to be applied, and ends any
    /// earlier recount. Call it on the applying thread.</summary>
    RunningRecount BeginRecount();
}
