using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Tests.Nodes;

public sealed class ReplicaRecordsTests
{
    [Fact]
    public void A_removal_that_the_disk_refuses_leaves_the_record_and_is_done_when_it_is_tried_again()
    {
        var root = Directory.CreateTempSubdirectory("skv-records-").FullName;
        using (var directory = DataDirectory.Open(root, new NodeName("n1")))
        {
            var hosted = new HostedReplica(new GroupId(1), new ReplicaId(4), Membership.Of(new ReplicaId(4)));
            directory.AddReplica(hosted);
            var records = new ReplicaRecords(directory, JournalKind.SegmentedLog, NoLogger.Instance);

            using (new RefusedManifest(root))
            {
                Assert.False(records.TryRemove(hosted.Group, hosted.Replica));
                Assert.Equal([hosted], records.Replicas);
            }

            Assert.True(records.TryRemove(hosted.Group, hosted.Replica));
            Assert.Empty(records.Replicas);
            Assert.Equal(hosted.Replica, records.Tombstone(hosted.Group));
        }

        Directory.Delete(root, recursive: true);
    }
}
