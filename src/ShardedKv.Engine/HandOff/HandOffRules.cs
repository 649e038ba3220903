using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Applies the commands of a hand-off to a group's state.</summary>
/// <remarks><c>ShardGroupMachine</c> calls it for committed commands on every replica, so it must be deterministic. A
/// command affects only the shard generation that it names. One that arrives late or twice therefore does what remains
/// to be done, or nothing. The private methods return null for success.</remarks>
internal static class HandOffRules
{
    public static HandOffReply Apply(HandOffCommand command, GroupState state, LogIndex index, ApplyScope scope)
    {
        var refusal = command switch
        {
            _ when state.Recovery.IsHalted => HandOffRefusal.NotReady,
            Stage stage => Staging.Stage(stage, state, scope),
            StageAgain again => Staging.StageAgain(again, state, scope),
            Install install => Install(install, state, index, scope),
            Collect collect => Collect(collect, state, scope),
            Collected collected => Collected(collected, state, scope),
            _ => throw new InvariantException("every type of hand-off command is handled"),
        };
        return refusal is { } reason ? new HandOffRefused(reason) : new HandOffDone();
    }

    private static HandOffRefusal? Install(Install install, GroupState state, LogIndex index, ApplyScope scope)
    {
        if (install.Number > state.Configuration.Number)
        {
            return HandOffRefusal.NotReady;
        }

        if (state.ShardGenerations.Find(install.Shard, install.Number) is not { } generation)
        {
            return HandOffRefusal.Gone;
        }

        if (generation.State != ShardState.Staging)
        {
            return null;
        }

        // This entry has changed the generation's rows, and the known hash is from before the entry.
        if (generation.HasStagedChanges)
        {
            return HandOffRefusal.NotReady;
        }

        var manifest = install.Manifest;
        if (manifest.Range != generation.Range)
        {
            return HandOffRefusal.Malformed;
        }

        if (state.Hashes.Of(new(KeyspaceId.Default, generation.Shard, generation.Generation)) != manifest.Hash)
        {
            return HandOffRefusal.HashDiffers;
        }

        // A session that has expired at the source must also be expired in the target.
        if (!manifest.IsShardTime)
        {
            state.Advance(manifest.Time);
        }

        generation.Install(manifest, index, state.LogTime);
        generation.Transactions.Load(scope.Before);
        state.ShardGenerations.Touch(generation);
        state.Duties.Add(generation.Shard, generation.Generation, generation.From!.Value, scope.Batch);
        state.OwnershipChanged(index);
        return null;
    }

    private static HandOffRefusal? Collect(Collect collect, GroupState state, ApplyScope scope)
    {
        if (state.ShardGenerations.LostBy(collect.Shard, collect.Number) is not { } generation)
        {
            return state.Configuration.Number < collect.Number ? HandOffRefusal.NotReady : null;
        }

        if (generation.State != ShardState.Frozen || generation.IsTouched)
        {
            return HandOffRefusal.NotReady;
        }

        state.ShardGenerations.Remove(generation, scope.Batch);
        state.HandOffsChanged();
        return null;
    }

    private static HandOffRefusal? Collected(Collected collected, GroupState state, ApplyScope scope)
    {
        if (state.Duties.Remove(collected.Shard, collected.Number, scope.Batch))
        {
            state.HandOffsChanged();
        }

        return null;
    }
}
