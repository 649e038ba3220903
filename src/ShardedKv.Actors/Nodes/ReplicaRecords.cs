using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Storage;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Reads and writes the data directory's records of this node's replicas, and logs the writes that fail.
/// </summary>
internal sealed class ReplicaRecords(DataDirectory directory, JournalKind journal, ILoggingAdapter log)
    : IReplicaRecords
{
    public IReadOnlyList<HostedReplica> Replicas => directory.ReplicaRecords;

    public ReplicaId Tombstone(GroupId group) => directory.Tombstone(group);

    public bool IsLeaving(HostedReplica hosted) => RemovedReplica.IsMarked(PathOf(hosted));

    public string? WithdrawnFor(HostedReplica hosted) => WithdrawnStore.ReasonOf(PathOf(hosted));

    public string PathOf(HostedReplica hosted) => directory.StorePath(hosted.Group, hosted.Replica);

    /// <exception cref="DataDirectoryException">The write failed, and may not be retried later.</exception>
    public bool TryAdd(HostingEffect.Record record)
    {
        try
        {
            directory.AddReplica(record.Known);
            return true;
        }
        catch (DataDirectoryException refused) when (record.MayWait || ResourceShortage.IsCauseOf(refused))
        {
            log.Error(
                "Group {0}: cannot start {1} on this node yet, and will try again: {2}",
                record.Hosted.Group, record.Hosted.Replica, refused.Message);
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
            log.Warning(
                "Group {0}: cannot mark {1} as removed, so it stays on this node for now: {2}",
                hosted.Group, hosted.Replica, failure.Message);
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
            log.Error("Group {0}: cannot remove {1} from this node yet: {2}", group, replica, refused.Message);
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
            log.Error(
                "Group {0}: cannot mark the store of {1} as withdrawn: {2}",
                hosted.Group, hosted.Replica, failure.Message);
            return false;
        }
    }

    /// <summary>
    /// Records that an fsync of the node's journal has failed. It is called for each replica that stops for this
    /// reason, because this write may fail too. The segmented log keeps its own mark.
    /// </summary>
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
            log.Error(
                "Cannot record the failed sync in {0}; run skv repair before you start this node again: {1}",
                directory.Path, failure.Message);
        }
    }
}
