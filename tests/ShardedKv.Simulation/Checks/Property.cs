namespace ShardedKv.Simulation.Checks;

/// <summary>The names that a failing seed is reported under.</summary>
internal static class Property
{
    public const string ElectionSafety = "election safety";
    public const string PreVote = "pre-vote";
    public const string LogMatching = "log matching";
    public const string LeaderCompleteness = "leader completeness";
    public const string StateMachineSafety = "state-machine safety";
    public const string Persistence = "persistence";
    public const string LogStart = "log start";
    public const string Membership = "membership";
    public const string Durability = "durability";
    public const string AtMostOnce = "at most once";
    public const string HonestAnswers = "honest answers";
    public const string Linearizability = "linearizability";
    public const string SessionMonotonicity = "session monotonicity";
    public const string BoundedStaleness = "bounded staleness";
    public const string Expiry = "expiry";
    public const string Liveness = "liveness";

    public const string CheckQuorum = "check-quorum";
    public const string Lease = "lease";
    public const string Transfer = "transfer";
    public const string Sleep = "sleep";
    public const string LogTime = "log time";
    public const string StateHash = "state hash";
    public const string HandOff = "hand-off";
    public const string Rest = "rest";
    public const string Members = "members";
    public const string MetaState = "meta state";
    public const string Operation = "operation";
    public const string FeatureLevel = "feature level";
    public const string LeaderDisk = "leader's disk";
    public const string FullDisks = "full disks";
    public const string CatchUp = "catching up";
    public const string Scan = "scan";
    public const string Watch = "watch";
    public const string Transaction = "transaction";
    public const string Collection = "collection";
    public const string Entity = "entity";
    public const string Restore = "restore";
    public const string Cut = "cut";
    public const string Lock = "lock";
    public const string ManyKeys = "many keys";
    public const string ReferenceModel = "reference model";
    public const string SenderOrder = "sender's order";
    public const string Admission = "admission";
    public const string Starvation = "starvation";

    /// <summary>A round of the mixed workload was stuck, or its judge gave up.</summary>
    public const string Unjudged = "unjudged";

    /// <summary>A recovery lost more than its plan said, reused a revision, or left the cluster divided.</summary>
    public const string Recovery = "recovery";

    /// <summary>A member was declared dead without cause or while it had a lease, or wrote after its successor.</summary>
    public const string Failover = "failover";

    /// <summary>An operator who went by the nodes' health got stuck, or a node broke a promise about it.</summary>
    public const string Deployment = "deployment";

    /// <summary>A broken link has stopped something that other links could have carried.</summary>
    public const string Progress = "progress";

    public const string FarLeader = "far leader";

    /// <summary>A read-only node has had a vote, or has not ended with the voters' state.</summary>
    public const string ReadOnly = "read-only node";

    /// <summary>A leader has kept more of its log than its limits allow.</summary>
    public const string LogBound = "log bound";

    /// <summary>A core threw: an invariant of its own is broken, or it cannot read what it wrote.</summary>
    public const string Invariant = "invariant";
}
