using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

// The endpoint tests run once for each way in which the interface is served.
public static class StandAlone
{
    public sealed class TheBatchEndpoint() : BatchEndpointTests(Serving.StandAlone);
    public sealed class TheChangeEndpoint() : ChangeEndpointTests(Serving.StandAlone);
    public sealed class TheCondition() : ConditionTests(Serving.StandAlone);
    public sealed class TheControllerReport() : ControllerReportTests(Serving.StandAlone);
    public sealed class TheDigest() : DigestTests(Serving.StandAlone);
    public sealed class TheExpiry() : ExpiryTests(Serving.StandAlone);
    public sealed class TheHead() : HeadTests(Serving.StandAlone);
    public sealed class TheKvEndpoint() : KvEndpointTests(Serving.StandAlone);
    public sealed class TheKvIdempotency() : KvIdempotencyTests(Serving.StandAlone);
    public sealed class TheLockEndpoint() : LockEndpointTests(Serving.StandAlone);
    public sealed class TheManyEndpoint() : ManyEndpointTests(Serving.StandAlone);
    public sealed class TheReadCondition() : ReadConditionTests(Serving.StandAlone);
    public sealed class TheReadTier() : ReadTierTests(Serving.StandAlone);
    public sealed class TheReplyMapping() : ReplyMappingTests(Serving.StandAlone);
    public sealed class TheScanEndpoint() : ScanEndpointTests(Serving.StandAlone);
    public sealed class TheShardEndpoint() : ShardEndpointTests(Serving.StandAlone);
    public sealed class TheStatusEndpoint() : StatusEndpointTests(Serving.StandAlone);
    public sealed class TheTransactionEndpoint() : TransactionEndpointTests(Serving.StandAlone);
    public sealed class TheWatchEndpoint() : WatchEndpointTests(Serving.StandAlone);
}

public static class MappedHttp1
{
    public sealed class TheBatchEndpoint() : BatchEndpointTests(Serving.MappedHttp1);
    public sealed class TheChangeEndpoint() : ChangeEndpointTests(Serving.MappedHttp1);
    public sealed class TheCondition() : ConditionTests(Serving.MappedHttp1);
    public sealed class TheControllerReport() : ControllerReportTests(Serving.MappedHttp1);
    public sealed class TheDigest() : DigestTests(Serving.MappedHttp1);
    public sealed class TheExpiry() : ExpiryTests(Serving.MappedHttp1);
    public sealed class TheHead() : HeadTests(Serving.MappedHttp1);
    public sealed class TheKvEndpoint() : KvEndpointTests(Serving.MappedHttp1);
    public sealed class TheKvIdempotency() : KvIdempotencyTests(Serving.MappedHttp1);
    public sealed class TheLockEndpoint() : LockEndpointTests(Serving.MappedHttp1);
    public sealed class TheManyEndpoint() : ManyEndpointTests(Serving.MappedHttp1);
    public sealed class TheReadCondition() : ReadConditionTests(Serving.MappedHttp1);
    public sealed class TheReadTier() : ReadTierTests(Serving.MappedHttp1);
    public sealed class TheReplyMapping() : ReplyMappingTests(Serving.MappedHttp1);
    public sealed class TheScanEndpoint() : ScanEndpointTests(Serving.MappedHttp1);
    public sealed class TheShardEndpoint() : ShardEndpointTests(Serving.MappedHttp1);
    public sealed class TheStatusEndpoint() : StatusEndpointTests(Serving.MappedHttp1);
    public sealed class TheTransactionEndpoint() : TransactionEndpointTests(Serving.MappedHttp1);
    public sealed class TheWatchEndpoint() : WatchEndpointTests(Serving.MappedHttp1);
}

public static class MappedHttp2
{
    public sealed class TheBatchEndpoint() : BatchEndpointTests(Serving.MappedHttp2);
    public sealed class TheChangeEndpoint() : ChangeEndpointTests(Serving.MappedHttp2);
    public sealed class TheCondition() : ConditionTests(Serving.MappedHttp2);
    public sealed class TheControllerReport() : ControllerReportTests(Serving.MappedHttp2);
    public sealed class TheDigest() : DigestTests(Serving.MappedHttp2);
    public sealed class TheExpiry() : ExpiryTests(Serving.MappedHttp2);
    public sealed class TheHead() : HeadTests(Serving.MappedHttp2);
    public sealed class TheKvEndpoint() : KvEndpointTests(Serving.MappedHttp2);
    public sealed class TheKvIdempotency() : KvIdempotencyTests(Serving.MappedHttp2);
    public sealed class TheLockEndpoint() : LockEndpointTests(Serving.MappedHttp2);
    public sealed class TheManyEndpoint() : ManyEndpointTests(Serving.MappedHttp2);
    public sealed class TheReadCondition() : ReadConditionTests(Serving.MappedHttp2);
    public sealed class TheReadTier() : ReadTierTests(Serving.MappedHttp2);
    public sealed class TheReplyMapping() : ReplyMappingTests(Serving.MappedHttp2);
    public sealed class TheScanEndpoint() : ScanEndpointTests(Serving.MappedHttp2);
    public sealed class TheShardEndpoint() : ShardEndpointTests(Serving.MappedHttp2);
    public sealed class TheStatusEndpoint() : StatusEndpointTests(Serving.MappedHttp2);
    public sealed class TheTransactionEndpoint() : TransactionEndpointTests(Serving.MappedHttp2);
    public sealed class TheWatchEndpoint() : WatchEndpointTests(Serving.MappedHttp2);
}

public static class StandAloneHttp2
{
    public sealed class TheBatchEndpoint() : BatchEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheChangeEndpoint() : ChangeEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheCondition() : ConditionTests(Serving.StandAloneHttp2);
    public sealed class TheControllerReport() : ControllerReportTests(Serving.StandAloneHttp2);
    public sealed class TheDigest() : DigestTests(Serving.StandAloneHttp2);
    public sealed class TheExpiry() : ExpiryTests(Serving.StandAloneHttp2);
    public sealed class TheHead() : HeadTests(Serving.StandAloneHttp2);
    public sealed class TheKvEndpoint() : KvEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheKvIdempotency() : KvIdempotencyTests(Serving.StandAloneHttp2);
    public sealed class TheLockEndpoint() : LockEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheManyEndpoint() : ManyEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheReadCondition() : ReadConditionTests(Serving.StandAloneHttp2);
    public sealed class TheReadTier() : ReadTierTests(Serving.StandAloneHttp2);
    public sealed class TheReplyMapping() : ReplyMappingTests(Serving.StandAloneHttp2);
    public sealed class TheScanEndpoint() : ScanEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheShardEndpoint() : ShardEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheStatusEndpoint() : StatusEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheTransactionEndpoint() : TransactionEndpointTests(Serving.StandAloneHttp2);
    public sealed class TheWatchEndpoint() : WatchEndpointTests(Serving.StandAloneHttp2);
}
