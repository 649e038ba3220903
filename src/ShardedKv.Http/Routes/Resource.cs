namespace ShardedKv.Http.Routes;

/// <summary>What a route serves. Admission, the audit log and clients treat the routes of one resource alike.</summary>
internal enum Resource
{
    Kv,
    Scan,
    Watch,
    Batch,
    Calls,
    GetMany,
    PutMany,
    Transaction,
    DeleteRange,
    Entities,
    Lookup,
    Lock,
    BreakLock,
    Inspection,

    /// <summary>A page of a journal, a collection or a queue of reminders.</summary>
    Journal,

    /// <summary>A change or an export of one of these. The audit log records it.</summary>
    Repair,
    Status,
    Live,
    Ready,
    Metrics,
    OpenApi,
    Configuration,
    Cut,
    RestorePoint,
    Export,
    Restore,
    Origin,
    Change,
    Recovery,
    Keep,
    FeatureLevel,
    Operations,
    Query,
    Console,
    Addresses,
    Auth,
}
