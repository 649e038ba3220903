using ShardedKv.Actors.Status;

namespace ShardedKv.Node.OpenApi;

/// <summary>Describes the members of the status report.</summary>
internal static class StatusNotes
{
    public static readonly TypeNotes[] All =
    [
        new(typeof(ClusterStatus), "ClusterStatus", "The cluster as one node sees it.")
        {
            [nameof(ClusterStatus.Cluster)] = new(
                "The cluster's id. Null until this node has joined or formed a cluster."),
            [nameof(ClusterStatus.ConfigurationNumber)] = new(
                "The newest configuration that this node knows; 0 is the empty one."),
            [nameof(ClusterStatus.Health)] = new("The verdict on this status, and what to do."),
            [nameof(ClusterStatus.FeatureLevel)] = new("The feature level that is in effect."),
            [nameof(ClusterStatus.IsRestoring)] = new(
                "True while a new cluster restores a backup at its start, and serves nothing yet."),
            [nameof(ClusterStatus.PlannedNumber)] = new(
                "The number of a configuration that is announced but not in effect yet."),
            [nameof(ClusterStatus.PendingOperations)] = new(
                "The number of cluster changes that were requested and are not finished."),
            [nameof(ClusterStatus.Operations)] = new("Those changes, the oldest first. Null if there are none."),
            [nameof(ClusterStatus.RedundancyWarning)] = new(
                "Says which groups the loss of one more node would stop, and why. Null if there are none, if a group "
                + "has no leader already, and for clusters and groups that are too small to lose a node."),
            [nameof(ClusterStatus.Load)] = new("The recent client load. Null if there was none or it is unknown."),
            [nameof(ClusterStatus.Nodes)] = new("The nodes, sorted by name."),
            [nameof(ClusterStatus.Groups)] = new("The groups, sorted by number. Group 0 is the meta group."),
            [nameof(ClusterStatus.Shards)] = new("The shards, sorted by number."),
            [nameof(ClusterStatus.LinkWarnings)] = new(
                "A sentence for each pair of running nodes that cannot reach each other directly, with the relay if "
                + "there is one. Null if none are known."),
            [nameof(ClusterStatus.Balance)] = new("What the balancer is doing. Null if that is unknown."),
            [nameof(ClusterStatus.Recovery)] = new(
                "What is left to do after a recovery from a lost majority. Null if nothing is."),
            [nameof(ClusterStatus.DeadMembers)] = new(
                "The last 20 members of Akka.Cluster that were declared dead, the newest first. Null if none ever was."),
        },
        new(typeof(ClusterHealth), "Health", "The verdict on the cluster's health.")
        {
            [nameof(ClusterHealth.Verdict)] = new("`healthy`, `degraded` or `unavailable`."),
            [nameof(ClusterHealth.Summary)] = new("How many shards are served and nodes are ready, in words."),
            [nameof(ClusterHealth.Findings)] = new("What an operator should know. Warnings and notes come last."),
        },
        new(typeof(HealthFinding), "HealthFinding", "One thing that is wrong with the cluster, or worth knowing.")
        {
            [nameof(HealthFinding.Code)] = new("Its kind, such as `disk-full`. Later versions add more codes."),
            [nameof(HealthFinding.Severity)] = new(
                "`unavailable` or `degraded`, which decide the verdict, or `warning` or `note`, which do not."),
            [nameof(HealthFinding.Text)] = new("What was found, in words for people."),
            [nameof(HealthFinding.Remedy)] = new("What to do about it."),
        },
        new(typeof(OperationRow), "PendingOperation", "A cluster change that has not finished.")
        {
            [nameof(OperationRow.Id)] = new("The change's id."),
            [nameof(OperationRow.Description)] = new("What it does, in words for people."),
            [nameof(OperationRow.WaitingFor)] = new("What it waits for, in words for people."),
        },
        new(typeof(BalanceRow), "Balance", "The balancer, which moves leaders and shards to even out load and size.")
        {
            [nameof(BalanceRow.State)] = new("A sentence that says what it is doing, or why it does nothing."),
            [nameof(BalanceRow.Moves)] = new("Its last 20 moves, the newest first."),
        },
        new(typeof(BalanceMoveRow), "BalanceMove", "A move that the balancer has begun.")
        {
            [nameof(BalanceMoveRow.At)] = new(
                "When it began, by the clock of the meta group's leader. It is unknown if that node has stopped."),
            [nameof(BalanceMoveRow.Reason)] = new("A sentence that says what moves and why."),
        },
        new(typeof(DeadMemberRow), "DeadMember", "A member of Akka.Cluster that the store has declared dead.")
        {
            [nameof(DeadMemberRow.Address)] = new("The address of its actor system."),
            [nameof(DeadMemberRow.At)] = new("The time of the verdict, by the clock of the meta group's leader."),
            [nameof(DeadMemberRow.Reason)] = new("Why it was declared dead."),
        },
        new(typeof(RecoveryRow), "RecoveryStatus", "What is left to do after a recovery from a lost majority.")
        {
            [nameof(RecoveryRow.IsUnfinished)] = new(
                "True if a recovery has halted groups and not resumed them. If none is running, run it again."),
            [nameof(RecoveryRow.LostNodes)] = new(
                "The nodes that were given up, and have not joined again with an empty data directory."),
            [nameof(RecoveryRow.ShortGroups)] = new("The groups that have fewer replicas than they had before."),
        },
        new(
            typeof(LoadRow), "Load",
            "Requests that were answered in the last 5 s, measured on the nodes that received them from clients.")
        {
            Example = """
                {"requestsPerSecond":812.4,"writesPerSecond":120.1,"failuresPerSecond":0,
                "meanMs":1.9,"p50Ms":1.2,"p99Ms":9.8}
                """,
            [nameof(LoadRow.RequestsPerSecond)] = new("Requests per second, including writes."),
            [nameof(LoadRow.WritesPerSecond)] = new("Writes per second."),
            [nameof(LoadRow.FailuresPerSecond)] = new(
                "Failed requests per second: the store was busy, full or unavailable, or the outcome is unknown. "
                + "Null for shards."),
            [nameof(LoadRow.MeanMs)] = new("The mean latency in milliseconds."),
            [nameof(LoadRow.P50Ms)] = new("The median latency in milliseconds. Null for shards."),
            [nameof(LoadRow.P99Ms)] = new("The 99th percentile of latency in milliseconds. Null for shards."),
        },
        new(typeof(NodeRow), "NodeStatus", "A node.")
        {
            [nameof(NodeRow.Name)] = new("The node's name."),
            [nameof(NodeRow.HttpAddress)] = new(
                "Host and port, or a URL where the node has https or a path prefix; null if it serves no HTTP."),
            [nameof(NodeRow.RemotingAddress)] = new("Host and port of its actor system."),
            [nameof(NodeRow.Reachable)] = new("True if the reporting node has heard from this node recently."),
            [nameof(NodeRow.Self)] = new("True for the node that made the report."),
            [nameof(NodeRow.IsReadOnly)] = new(
                "True if the node keeps a copy of every group, and never votes or leads."),
            [nameof(NodeRow.Zone)] = new("Its failure domain, such as its rack or site. Null if it has none."),
            [nameof(NodeRow.Replicas)] = new("The number of replicas placed on the node."),
            [nameof(NodeRow.IsDraining)] = new("True while the node's replicas are being moved to other nodes."),
            [nameof(NodeRow.IsBeingReplaced)] = new(
                "True if the cluster has begun that by itself, because the node has left or is stopping for good."),
            [nameof(NodeRow.IsReady)] = new("True if it says that it serves requests. Null if it has not said."),
            [nameof(NodeRow.NotReadyReason)] = new("Why it is not ready."),
            [nameof(NodeRow.IsStopping)] = new("True if the node has begun to shut down."),
            [nameof(NodeRow.RefusesCopies)] = new(
                "True if the node's disk has had no room for a copy of a group in the last five minutes."),
            [nameof(NodeRow.IsDrained)] = new("True if the node was drained and can be stopped."),
            [nameof(NodeRow.IsDiskFull)] = new(
                "True if the node's disk has less free space than sharded-kv.disk.free-bytes-min."),
            [nameof(NodeRow.Fault)] = new("A problem with the node's actor system, and how to fix it."),
            [nameof(NodeRow.CertificateWarning)] = new(
                "A warning that one of the node's TLS certificates expires soon or has expired, with the date."),
            [nameof(NodeRow.BackupWarning)] = new(
                "A warning that the cluster's scheduled backups are failing or late, with the reason."),
            [nameof(NodeRow.BackupNote)] = new(
                "Names the restore points of earlier histories, which do not expire, and how to delete them."),
            [nameof(NodeRow.History)] = new(
                "The name of the node's history, which founding a cluster begins, and each recovery."),
            [nameof(NodeRow.OtherHistory)] = new(
                "The node has met another history of the data, or has stopped for one."),
            [nameof(NodeRow.HandOverWarning)] = new(
                "A warning that this temporary node has more data than it could hand over in time when it stops."),
            [nameof(NodeRow.JobFindings)] = new(
                "What the node has found wrong with the store's reminders and projections."),
            [nameof(NodeRow.SecurityWarning)] = new(
                "A warning that other machines can reach the node without TLS or without a login."),
            [nameof(NodeRow.Detour)] = new(
                "A warning that the node reaches some peers through Akka.Remote instead of a direct link, with the "
                + "reason and how to fix it."),
            [nameof(NodeRow.Version)] = new("The version of its program. Null if the node has not reported it."),
            [nameof(NodeRow.SupportedLevel)] = new("The highest feature level that its version supports."),
            [nameof(NodeRow.LevelWaitMs)] = new(
                "The milliseconds for which it still keeps that level from taking effect. Null if it does not wait."),
            [nameof(NodeRow.HoldsLevel)] = new("True if its settings hold that level back until it is raised by hand."),
            [nameof(NodeRow.UptimeMs)] = new("The milliseconds since it started."),
            [nameof(NodeRow.DiskFreeBytes)] = new("The free space on the disk of its data directory."),
            [nameof(NodeRow.DiskBytes)] = new("The size of that disk."),
            [nameof(NodeRow.MemoryBytes)] = new("The physical memory that its process uses."),
            [nameof(NodeRow.LagEntries)] = new("The most log entries by which one of its replicas trails the leader."),
            [nameof(NodeRow.LagMs)] = new(
                "For a read-only node, a lower bound on the milliseconds since the oldest write that it has not "
                + "received was committed; 0 if it has received all. Null if no leader has responded."),
            [nameof(NodeRow.Load)] = new("The recent client load. Null if there was none or it is unknown."),
        },
        new(typeof(GroupRow), "GroupStatus", "A group of replicas.")
        {
            [nameof(GroupRow.Group)] = new("The group's number."),
            [nameof(GroupRow.LeaderNode)] = new("The node of its leader, if one is known."),
            [nameof(GroupRow.Term)] = new("The newest term that a replica reports."),
            [nameof(GroupRow.Commit)] = new("The last committed log entry."),
            [nameof(GroupRow.Applied)] = new("The last applied log entry."),
            [nameof(GroupRow.Configuration)] = new("The newest configuration that the group has applied."),
            [nameof(GroupRow.Frozen)] = new("Shards that the group has handed off but not deleted yet."),
            [nameof(GroupRow.IsLeaving)] = new(
                "True if the group is being removed. It gets no new shards, and is removed once it holds none."),
            [nameof(GroupRow.RefusesWrites)] = new(
                "True if too few of the group's nodes have free disk space to form a quorum. The group then accepts "
                + "only writes that free space."),
            [nameof(GroupRow.Replicas)] = new("Its replicas, except for those on read-only nodes."),
            [nameof(GroupRow.ReadOnlyReplicas)] = new("Its replicas on read-only nodes, which never vote."),
            [nameof(GroupRow.Standbys)] = new("Its replicas that do not vote until the group can have three voters."),
        },
        new(typeof(ReplicaRow), "ReplicaStatus", "A replica. Its statistics are null if its node did not respond.")
        {
            [nameof(ReplicaRow.Replica)] = new("The replica's number."),
            [nameof(ReplicaRow.Node)] = new("The node that hosts the replica."),
            [nameof(ReplicaRow.Role)] = new(
                "`leader`, `follower`, `candidate`, `learner`, `read-only`, or `stopped` after a failed write."),
            [nameof(ReplicaRow.Term)] = new("Its term."),
            [nameof(ReplicaRow.Commit)] = new("The last log entry that it knows to be committed."),
            [nameof(ReplicaRow.Applied)] = new("The last log entry that it has applied."),
            [nameof(ReplicaRow.IsLeaving)] = new("True if another replica is replacing this one."),
            [nameof(ReplicaRow.IsNonVoter)] = new(
                "True if the leader reports that it does not count towards the group's majority now."),
            [nameof(ReplicaRow.Behind)] = new(
                "The number of log entries by which a learner or a read-only replica is behind the leader."),
            [nameof(ReplicaRow.BytesToFetch)] = new("While it fetches a snapshot, the bytes that it still lacks."),
            [nameof(ReplicaRow.Progress)] = new("How far that fetch is and the time left, in words for people."),
        },
        new(typeof(ShardRow), "ShardStatus", "A shard of the newest configuration.")
        {
            [nameof(ShardRow.Shard)] = new("The shard's number."),
            [nameof(ShardRow.First)] = new("Its first routing key, in eight hexadecimal digits."),
            [nameof(ShardRow.End)] = new("The end of its range of routing keys, exclusive."),
            [nameof(ShardRow.Group)] = new("Its group."),
            [nameof(ShardRow.State)] = new(
                "`Serving` or another state that its group reports, `Leaderless`, or `Unknown` if the group did not "
                + "respond."),
            [nameof(ShardRow.Bytes)] = new(
                "The size of its keys and values in bytes, plus about 25 bytes per key, at the last count."),
            [nameof(ShardRow.Keys)] = new("The number of keys at the last count."),
            [nameof(ShardRow.IsFrozen)] = new(
                "True if the shard has been between its old and its new group for more than 5 s. Neither serves it."),
            [nameof(ShardRow.Copy)] = new("The progress of the shard's move to another group."),
            [nameof(ShardRow.Load)] = new("The recent client load. Null if there was none or it is unknown."),
        },
        new(typeof(ShardCopyRow), "ShardCopy", "The progress of copying a shard to another group.")
        {
            [nameof(ShardCopyRow.From)] = new("The source group."),
            [nameof(ShardCopyRow.To)] = new("The destination group."),
            [nameof(ShardCopyRow.Number)] = new("The configuration that assigns the shard to the destination group."),
            [nameof(ShardCopyRow.IsAnnounced)] = new("True if that configuration is not in effect yet."),
            [nameof(ShardCopyRow.Rows)] = new("Rows copied so far."),
            [nameof(ShardCopyRow.Bytes)] = new("Bytes copied so far."),
            [nameof(ShardCopyRow.IsClose)] = new("True if the copy is nearly complete."),
            [nameof(ShardCopyRow.TotalBytes)] = new("An estimate of the bytes to copy in all, if there is one."),
            [nameof(ShardCopyRow.Progress)] = new("How far the copy is and the time left, in words for people."),
        },
    ];
}
