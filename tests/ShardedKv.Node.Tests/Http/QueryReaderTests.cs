using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Tests.Http;

/// <summary>One reader checks the queries of all routes, and each route keeps the answers that it was released with.
/// </summary>
public sealed class QueryReaderTests
{
    [Theory]
    [InlineData("/v1/status?timeout=x&other=1", "/v1/status takes only timeout.")]
    [InlineData("/v1/status?timeout=1s&timeout=1s", "'timeout' is given twice.")]
    [InlineData("/v1/kv/k?timeout=x&other=1", "timeout must be")]
    [InlineData("/v1/kv?key64=aw&key64=aw", "'key64' is given twice.")]
    [InlineData("/v1/kv?key64=aw&key=k", "'key' is not a valid parameter; a request for a key")]
    [InlineData("/v1/kv?prefix=k&prefix64=aw", "'prefix' is given twice.")]
    [InlineData("/v1/watch?after64=aw", "'after' is not a valid parameter; /v1/watch")]
    [InlineData("/v1/watch?key64=", "key must have at least one byte.")]
    [InlineData("/v1/hot-keys?limit=101", "limit must be an integer from 1 to 100.")]
    [InlineData("/v1/events?from=0", "from must be an integer from 1 to")]
    [InlineData("/v1/persistence-ids?prefix=%ff", "prefix must be UTF-8")]
    [InlineData("/v1/controller/query?other=%", "A percent sign must be")]
    [InlineData("/v1/controller/query?read=lease", "On this path, read must be")]
    [InlineData("/v1/shards/007/export?other=%", "/v1/shards/007/export takes cut and as-is.")]
    [InlineData("/v1/shards/0/export?as-is=%", "The parameter as-is must be true or false.")]
    public void A_bad_query_gets_the_message_of_its_route(string raw, string detail)
    {
        var fault = RequestTarget.Parse(raw, out var target) ?? target.ReadQuery(out _);

        Assert.StartsWith(detail, fault?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_of_a_repeated_flag_counts()
    {
        Assert.Null(RequestTarget.Parse("/v1/restore-points?full=false&full=true", out var target));

        Assert.True(target.Query.IsTrue(QueryNames.Full));
    }

    [Fact]
    public void The_timeout_of_a_cluster_change_is_not_the_time_to_wait_for_admission()
    {
        Assert.Null(RequestTarget.Parse("/v1/controller/join?timeout=2s", out var target));

        Assert.Equal(TimeSpan.FromSeconds(2), target.Query.Timeout);
        Assert.Null(target.Timeout);
    }
}
