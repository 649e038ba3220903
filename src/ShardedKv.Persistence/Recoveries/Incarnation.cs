using Akka.Actor;
using ShardedKv.Core.Entities;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Recoveries;

/// <summary>An actor, and a fence on which its state depends.</summary>
internal sealed record FencedActor(IActorRef Actor, Incarnation Incarnation, EntityKeys Entity, EntityFence Fence);

/// <summary>What the snapshot store has read for an actor last.</summary>
internal sealed record SnapshotLoad(ActorFence Fence, EntityQuery Query, bool HasSnapshot, FirstEvents.Entry First);

/// <summary>What the plugins know of one actor. The class is thread-safe.</summary>
internal sealed class Incarnation
{
    private readonly Lock _lock = new();
    private bool _usesJournal;
    private bool _isRetired;
    private bool _hasSaved;
    private int _unansweredSaves;

    public ActorFence? Fence { get; private set; }

    public SnapshotLoad? Loaded { get; private set; }

    /// <summary>An actor can load a snapshot at any time, also that of another entity. Only its journal can tell that
    /// from a recovery.</summary>
    public void HasLoaded(SnapshotLoad load)
    {
        lock (_lock)
        {
            var isOwn = Fence is null || Fence.Entity.Id == load.Fence.Entity.Id;
            (Loaded, _isRetired) = (load, _isRetired && !isOwn);
            Fence = isOwn && !_usesJournal ? load.Fence : Fence;
        }
    }

    public void HasReplayed(ActorFence fence)
    {
        lock (_lock)
        {
            (Fence, Loaded, _usesJournal, _isRetired) = (fence, null, true, false);
        }
    }

    /// <summary>The fences on which its state depends. It has none while it waits to recover again.</summary>
    public ActorFence[] Fences()
    {
        lock (_lock)
        {
            return _isRetired || Fence is null ? []
                : Loaded is { Fence: var loaded } && loaded.Entity.Id == Fence.Entity.Id ? [Fence, loaded]
                : [Fence];
        }
    }

    /// <returns>False if it has been retired since its last read.</returns>
    public bool TryRetire()
    {
        lock (_lock)
        {
            return !_isRetired && (_isRetired = true);
        }
    }

    /// <param name="change">1 when it asks to save a snapshot, and -1 once the answer is in its mailbox.</param>
    public void CountSave(int change)
    {
        lock (_lock)
        {
            (_unansweredSaves, _hasSaved) = (_unansweredSaves + change, true);
        }
    }

    /// <summary>Actors delete their events when they hear that a snapshot is saved. So that news must not reach the
    /// next instance, whose events it would delete.</summary>
    /// <param name="hasNoMessages">Whether its mailbox and its stashes are empty.</param>
    public bool MayRestart(Func<bool> hasNoMessages)
    {
        lock (_lock)
        {
            return !_hasSaved || (_unansweredSaves == 0 && hasNoMessages());
        }
    }
}
