namespace ShardedKv.Core.Requests;

/// <summary>What a replica must know to apply an entry. A level is never reused. A cluster's level says what all of its
/// nodes know, and nobody writes what lies above it.</summary>
/// <remarks>
/// <para>No cluster serves below <see cref="Oldest"/>, so no code chooses what to send or write by a lower level. Those
/// levels stay because they <b>decide what a stored entry means</b>. A log is never rewritten, and each entry is
/// applied at the level in its header, for ever. So a comparison with one of them must never be changed or removed.
/// <c>StoredMeaningTests</c> lists all such comparisons, which are in the rules of the data groups and the meta group.
/// A number that is missing here belongs to a level that no entry needs.</para>
/// <para>An entry's header names the highest level that one of its commands needs. The cluster's level would not do: a
/// leader that has not heard of the meta group does not know it.</para>
/// </remarks>
internal static class FeatureLevels
{
    public const int First = 1;

    /// <summary>CompareAndSet and PutHash.</summary>
    public const int ConditionalWrites = 2;

    /// <summary>Restore.</summary>
    public const int Restores = 3;

    /// <summary>Every reply from a shard's state carries its mark, which session reads build upon. No entry needs it.</summary>
    public const int SessionReads = 4;

    /// <summary>Shards that move between groups: the commands of a hand-off, and a configuration that moves one.</summary>
    public const int HandOff = 5;

    /// <summary>Replicas that are replaced: placements that change, nodes that are drained, and nodes that come back with an empty data directory.</summary>
    public const int Members = 6;

    /// <summary>Writes under an id that their sender gave them.</summary>
    public const int RequestIds = 7;

    /// <summary>A shard that moves keeps its own time. Clusters of any level have written it.</summary>
    public const int ShardTimes = 8;

    /// <summary>CompareAndDelete, and the condition that a key is there.</summary>
    public const int ConditionalDeletes = 9;

    /// <summary>The cluster's level rises once every node knows a higher one. Written in clusters of any level, as <see cref="ShardTimes"/> is.</summary>
    public const int Raises = 10;

    /// <summary>g0 keeps where a node's links listen.</summary>
    public const int LinkAddresses = 11;

    /// <summary>Replicas answer a <see cref="Scan"/> of a shard. No entry needs it.</summary>
    public const int Scans = 13;

    /// <summary>Increment.</summary>
    public const int Counters = 14;

    /// <summary>Keys may lie by a part of theirs: <see cref="Keys.KeyHashing.Tag"/>.</summary>
    public const int KeyTags = 15;

    /// <summary>Keys that expire.</summary>
    public const int Expiry = 16;

    /// <summary>Batch.</summary>
    public const int Batches = 17;

    /// <summary>Shards keep what they tell watchers.</summary>
    public const int Watches = 18;

    /// <summary>Clients that number their writes, and so say which answers they need no more.</summary>
    public const int WriteNumbers = 19;

    /// <summary>Replicas answer a <see cref="GetMany"/>. No entry needs it.</summary>
    public const int ManyReads = 20;

    /// <summary>Transactions.</summary>
    public const int Transactions = 21;

    /// <summary>Locks, and requests that carry their tokens.</summary>
    public const int Locks = 22;

    /// <summary>Values that are stored in parts, below keys that listings and watches pass over.</summary>
    public const int Objects = 23;

    /// <summary>An upload ends with an ordinary write of its key instead of a transaction. No entry needs it: all nodes
    /// must end uploads in the same way, or a retry at another node would be applied a second time.</summary>
    internal const int UploadWrites = 25;

    /// <summary>The changes that a shard keeps for watchers leave out the parts of large values.</summary>
    internal const int LeanChanges = 26;

    /// <summary>A prepared key does not expire, and only the deciding shard recognizes a retry of a transaction.
    /// </summary>
    internal const int TransactionAttempts = 28;

    /// <summary>A shard has a fencing token confirmed by the lock's shard before it accepts it for the first time.
    /// </summary>
    internal const int CheckedTokens = 29;

    /// <summary>A condition on a value compares with the content of a value that is stored in parts.</summary>
    internal const int ContentConditions = 30;

    /// <summary>A group whose disks are full drops old changes that it keeps for watchers.</summary>
    internal const int TrimmedChanges = 31;

    /// <summary>One entry, and one batch or transaction, rewrites only a limited amount of stored values.</summary>
    internal const int BoundedRewrites = 32;

    /// <summary>The request that deletes a key and returns its value.</summary>
    internal const int GetAndDelete = 33;

    /// <summary>The request that deletes a range of keys, and its steps in the log.</summary>
    internal const int RangeDeletes = 34;

    /// <summary>The meta group does not remember that it refused an operation, so a retry is judged again.</summary>
    internal const int Resubmissions = 35;

    /// <summary>A write can name an earlier write of its session, and is not applied before that one.</summary>
    internal const int OrderedWrites = 36;

    /// <summary>The request that sets a value and keeps the key's time to live.</summary>
    internal const int Overwrites = 37;

    /// <summary>A shard that no client is using moves in larger pieces.</summary>
    internal const int BulkPieces = 39;

    /// <summary>Watches can report the keys of Akka.Persistence. No entry needs it.</summary>
    internal const int PersistenceWatches = 40;

    /// <summary>Nodes answer each other's calls, which scheduled backups need. Groups can be halted and resumed by a
    /// recovery, and the meta group keeps a record of it.</summary>
    internal const int Recoveries = 41;

    /// <summary>The meta group keeps users, roles and tokens, and a read can ask which user holds a lock.</summary>
    internal const int Logins = 42;

    /// <summary>The meta group keeps verdicts on members of Akka.Cluster. A write can name its member, and a shard can
    /// revoke a member's writes.</summary>
    internal const int Failover = 44;

    /// <summary>A lock keeps its holder's label and age, and can be broken. Replicas list locks and the sizes of keys.
    /// The meta group records which shards were moved by hand, and why the balancer has moved others.</summary>
    internal const int Operators = 45;

    /// <summary>The meta group retires nodes that have left for good, cancels operations, and lets a replica go without
    /// a successor.</summary>
    internal const int Deployments = 46;

    /// <summary>Restore points are named by the time that the cluster has measured. The meta group records which backup
    /// a cluster was restored from, and holds a new cluster back until it is restored.</summary>
    internal const int Backups = 47;

    /// <summary>The meta group records which nodes are read-only, and places a replica of every group on them.
    /// </summary>
    internal const int ReadOnlyNodes = 48;

    /// <summary>One short command appends to a journal, and one request lists the shards of a group.</summary>
    internal const int FewerSteps = 49;

    /// <summary>All shards of a transaction can commit it in the same round. A session that is full of values still
    /// takes its oldest write.</summary>
    internal const int ParallelCommits = 50;

    /// <summary>The meta group remembers the nodes that it has retired, so that a later drain keeps them out. It also
    /// keeps the numbers of earlier recoveries.</summary>
    internal const int Histories = 51;

    /// <summary>A journal keeps deleted events for its projections, which can change their number of slices. A queue of
    /// reminders can be paused, and lists every failed occurrence. No entry needs it: the last release would neither
    /// erase those events nor obey the rest.</summary>
    internal const int Jobs = Histories;

    /// <summary>A replica derives index rows from the values of collections and answers lookups from them. A shard
    /// refuses a value that was indexed by an outdated definition.</summary>
    internal const int LocalIndexes = 52;

    /// <summary>A group with one voter can have standbys, which it promotes in place. Drains can shrink a group to one
    /// voter.</summary>
    internal const int SmallClusters = 53;

    /// <summary>A shard keeps the answers to most writes with IDs on disk alone, without a limit on their number.
    /// </summary>
    internal const int AnswersOnDisk = SmallClusters;

    /// <summary>One part of a restore can be as large as a whole request of <c>skv restore</c>.</summary>
    internal const int BulkRestores = 54;

    /// <summary>Events, snapshots and reminders can be stored under the names of <c>KvEventTypes</c>. No entry needs
    /// it: the last release could not read them.</summary>
    internal const int EventNames = 55;

    /// <summary>The store migrates collections with global indexes by itself. No entry needs it, but it gives every
    /// value a new revision, which a rollback would not undo.</summary>
    internal const int Migrations = EventNames;

    /// <summary>The meta group can hold a running cluster back while an operator restores a backup into it.</summary>
    internal const int HeldRestores = 56;

    /// <summary>A group goes between one voter and three in one step, and an only voter that stops changes places with
    /// its standby.</summary>
    internal const int Switchovers = HeldRestores;

    /// <summary>Shards store events and snapshots, and recover an entity, by requests of their own. An entity has a
    /// life, and a shard records when a restore or a recovery last replaced its entities.</summary>
    internal const int Entities = 57;

    /// <summary>A lookup in a collection is a request of its own, with conditions on several indexes. A put of a
    /// collection's value can name the revision that it replaces, and a restore the one that it follows. A
    /// transaction can have its lookups checked, and its commit can apply the parts of several shards.</summary>
    internal const int Lookups = 58;

    /// <summary>A projection is rebuilt beside its read model, applies a large event in steps, and signals its commits.
    /// No entry needs it: the last release would pass over the rows that say so.</summary>
    internal const int ReadModels = Lookups;

    /// <summary>Events and reminders name the trace that has caused them.</summary>
    internal const int Traces = Lookups;

    /// <summary>The highest level of the last release, and the lowest at which a cluster serves. The levels up to it
    /// matter only for what a stored entry means.</summary>
    internal const int Oldest = BulkRestores;

    /// <summary>Ends the message of a request that the cluster's level does not allow.</summary>
    internal const string Remedy =
        "upgrade all nodes; if `skv health` then shows a waiting feature level, `skv raise-level` ends the wait";

    /// <summary>The highest level that this program applies; new clusters begin at it.</summary>
    public const int Known = Lookups;
}
