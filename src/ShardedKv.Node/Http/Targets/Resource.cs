namespace ShardedKv.Node.Http.Targets;

internal enum Resource
{
    Kv,
    Scan,
    Watch,
    Batch,
    GetMany,
    PutMany,
    Transaction,
    Lock,
    Status,
    Live,
    Ready,
    Metrics,
    OpenApi,
    Configuration,
    Export,
    Restore,
    Change,
    Operations,
    Query,
    Console,
}
