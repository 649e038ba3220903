using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Nodes;
using ShardedKv.Raft;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Nodes;

/// <summary>What the data directory has of this node's replicas. The operator hears of what the disk refuses.</summary>
internal sealed class ReplicaRecords(DataDirectory directory, JournalKind journal, ILoggingAdapter log) : IReplicaRecords
{
    public IReadOnlyList<HostedReplica> Replicas => directory.ReplicaRecords;

    public ReplicaId Tombstone(GroupId group) => directory.Tombstone(group);

    public bool IsLeaving(HostedReplica hosted) => RemovedReplica.IsMarked(PathOf(hosted));

    public string? WithdrawnFor(HostedReplica hosted) => WithdrawnStore.ReasonOf(PathOf(hosted));

    public string PathOf(HostedReplica hosted) => directory.StorePath(hosted.Group, hosted.Replica);

    /// <exception cref="DataDirectoryException">The disk has refused what may not wait.</exception>
    public bool TryAdd(HostingEffect.Record record)
    {
        try
        {
            directory.AddReplica(record.Known);
            return true;
        }
        catch (DataDirectoryException refused) when (record.MayWait || ResourceShortage.IsCauseOf(refused))
        {
            log.Error("Group {0}: {1} cannot begin on this node yet, and is tried again: {2}", record.Hosted.Group, record.Hosted.Replica, refused.Message);
            return false;
        }
    }

    public bool TryMarkRemoved(HostedReplica hosted)
    {
        try
        {
            RemovedReplica.Mark(PathOf(hosted));
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warning("Group {0}: {1} cannot be marked as removed and stays until it can: {2}", hosted.Group, hosted.Replica, failure.Message);
            return false;
        }
    }

    public bool TryRemove(GroupId group, ReplicaId replica)
    {
        try
        {
            directory.Remove(group, replica);
            return true;
        }
        catch (DataDirectoryException refused)
        {
            log.Error("Group {0}: {1} is not removed from this node yet: {2}", group, replica, refused.Message);
            return false;
        }
    }

    public bool TryWithdraw(HostedReplica hosted, string reason)
    {
        try
        {
            WithdrawnStore.Mark(PathOf(hosted), reason);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Error("Group {0}: the store of {1} could not be marked: {2}", hosted.Group, hosted.Replica, failure.Message);
            return false;
        }
    }

    /// <summary>A sync of the node's journal has failed. Tried at each end: on the disk that has just failed, it may fail as well. The segmented log keeps a mark of its own.</summary>
    public void MarkUnsynced()
    {
        try
        {
            if (journal != JournalKind.SegmentedLog)
            {
                UnsyncedJournal.Mark(directory.Path);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Error("The failed sync could not be noted in {0}; do not start this node again before skv repair: {1}", directory.Path, failure.Message);
        }
    }
}
