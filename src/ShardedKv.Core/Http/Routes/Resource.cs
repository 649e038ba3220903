namespace ShardedKv.Core.Http;

/// <summary>The handler to which a node dispatches a route.</summary>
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
    Lock,
    BreakLock,
    Inspection,
    Status,
    Live,
    Ready,
    Metrics,
    OpenApi,
    Configuration,
    Cut,
    Export,
    Restore,
    Change,
    Recovery,
    Operations,
    Query,
    Console,
    Addresses,
    Auth,
}
