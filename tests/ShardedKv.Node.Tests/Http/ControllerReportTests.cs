using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Node.Http;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.Raft;

namespace ShardedKv.Node.Tests.Http;

/// <summary>What the controller was asked for, and what it published.</summary>
public abstract class ControllerReportTests(Serving serving)
{
    private static readonly RequestId First = new(new Guid("00000000-0000-0000-0000-0000000000a1"));
    private static readonly RequestId Second = new(new Guid("00000000-0000-0000-0000-0000000000a2"));
    private static readonly RequestId Third = new(new Guid("00000000-0000-0000-0000-0000000000a3"));

    [Fact]
    public async Task Operations_are_shown_with_what_was_asked_and_what_became_of_it()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Confirmed = ClusterRecords.WithTwoConfigurations(
            new Operation(First, new Leave([new GroupId(7)]), [], new OperationRefused("there is no group g7")),
            new Operation(Second, new Move(new ShardId(1), new GroupId(2)), [], new OperationDone(new ConfigNumber(2))),
            new Operation(Third, new Join([[new NodeName("n4")]]), [], OperationPending.Instance));

        var all = await GetAsync(served, "operations");
        var one = await GetAsync(served, $"operations/{Second}");
        var unknown = await GetAsync(served, $"operations/{Guid.Empty:n}");
        var noId = await GetAsync(served, "operations/7");
        var post = await served.AskAsync("POST /v1/controller/operations HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");

        const string Done = """{"operation":"000000000000000000000000000000a2","kind":"move","state":"done","number":2,"asked":{"shard":1,"group":2}}""";
        Assert.Equal((200, Done), (one.Status, one.Body));
        Assert.Equal(
            """{"operations":[{"operation":"000000000000000000000000000000a1","kind":"leave","state":"refused","reason":"there is no group g7","asked":{"groups":[7]}},"""
            + Done + ","
            + """{"operation":"000000000000000000000000000000a3","kind":"join","state":"pending","asked":{"groups":[["n4"]]}}]}""",
            all.Body);
        Assert.Equal((404, 404), (unknown.Status, noId.Status));
        Assert.Equal((405, "GET, HEAD"), (post.Status, post.Header("Allow")));
    }

    [Fact]
    public async Task A_replacement_says_why_and_what_it_waits_for_and_a_cancellation_is_shown_only_by_its_id()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        var replacement = new Drain([new NodeName("n2")]) { Retirement = Retirement.IsReplaced };
        served.Door.Confirmed = ClusterRecords.WithTwoConfigurations(
            new Operation(First, replacement, [], OperationPending.Instance),
            new Operation(Second, new Cancel(Third), [], new OperationDone(new ConfigNumber(2))));
        served.Door.Status = ClusterStatus.Unknown with { Operations = [new($"{First}", "", "a leader of g1")] };

        var all = await GetAsync(served, "operations");
        var one = await GetAsync(served, $"operations/{Second}");

        Assert.Equal(
            $$"""{"operations":[{"operation":"{{First}}","kind":"drain","state":"pending","reason":"replace n2, """
            + """which has left","asked":{"nodes":["n2"]},"waitingFor":"a leader of g1"}]}""",
            all.Body);
        Assert.Contains("\"kind\":\"cancel\",\"state\":\"done\"", one.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_configuration_is_shown_by_its_number_and_the_latest_without_one()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Confirmed = ClusterRecords.WithTwoConfigurations();

        var empty = QueryJson.Read(Encoding.UTF8.GetBytes((await GetAsync(served, "query?number=0")).Body));
        var first = await GetAsync(served, "query?number=1");
        var latest = await GetAsync(served, "query");

        Assert.Equal((0, 0, 0), (empty.Number, empty.Shards.Length, empty.Groups.Length));
        Assert.Equal(
            """{"number":1,"epoch":1,"shards":[{"shard":0,"first":0,"end":2147483648,"group":1},{"shard":1,"first":2147483648,"end":4294967296,"group":1}]"""
            + ""","groups":[{"group":1,"nodes":["n1","n2"]}]}""",
            first.Body);
        var read = QueryJson.Read(Encoding.UTF8.GetBytes(latest.Body));
        Assert.Equal((2, 2), (read.Number, read.Shards[1].Group));
        Assert.Equal([1, 2], read.Groups.Select(group => group.Group));
        Assert.Empty(read.Groups[1].Nodes);
    }

    [Theory]
    [InlineData("query?number=3", 404)]
    [InlineData("query?number=-1", 400)]
    [InlineData("query?number=1x", 400)]
    [InlineData("query?number=", 400)]
    [InlineData("query?number=1&number=1", 400)]
    [InlineData("query?read=bounded", 400)]
    [InlineData("query?read=eventual&read=eventual", 400)]
    [InlineData("query?timeout=1", 400)]
    [InlineData("operations?number=1", 400)]
    public async Task Numbers_that_are_not_there_or_not_understood_are_refused(string target, int status)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Confirmed = ClusterRecords.WithTwoConfigurations();

        Assert.Equal(status, (await GetAsync(served, target)).Status);
    }

    [Fact]
    public async Task A_node_that_knows_no_cluster_yet_says_so()
    {
        await using var served = await ServedDoor.StartAsync(serving);

        Assert.Equal(503, (await GetAsync(served, "query")).Status);
        Assert.Equal(503, (await GetAsync(served, "operations")).Status);
        Assert.Equal(503, (await GetAsync(served, "query?read=eventual")).Status);
    }

    [Fact]
    public async Task The_latest_is_what_g0_confirms_and_not_what_the_node_remembers()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Confirmed = ClusterRecords.WithTwoConfigurations(new Operation(First, new Leave([new GroupId(7)]), [], OperationPending.Instance));
        served.Door.Known = Old(served.Door.Confirmed);

        var latest = await GetAsync(served, "query?timeout=3s");
        var waited = served.Door.LastDeadline;
        var second = await GetAsync(served, "query?number=2");
        var third = await GetAsync(served, "query?number=3");
        var operation = await GetAsync(served, $"operations/{First}");

        Assert.Equal((2, TimeSpan.FromSeconds(3)), (QueryJson.Read(Encoding.UTF8.GetBytes(latest.Body)).Number, waited));
        Assert.Equal((200, 404, 200), (second.Status, third.Status, operation.Status));
        Assert.Contains("the latest is 2", third.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_leader_of_g0_the_latest_is_not_told_unless_the_weaker_read_is_named()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Known = Old(ClusterRecords.WithTwoConfigurations());

        foreach (var target in new[] { "query", "query?number=2", "query?read=linearizable", "operations", $"operations/{First}" })
        {
            var refused = await GetAsync(served, target);
            Assert.Equal((503, "1"), (refused.Status, refused.Header("Retry-After")));
            Assert.Contains("read=eventual", refused.Body, StringComparison.Ordinal);
        }

        var eventual = await GetAsync(served, "query?read=eventual");
        Assert.Equal((200, 1), (eventual.Status, QueryJson.Read(Encoding.UTF8.GetBytes(eventual.Body)).Number));
        Assert.Equal(404, (await GetAsync(served, "query?read=eventual&number=2")).Status);
        Assert.Equal((200, """{"operations":[]}"""), await StatusAndBodyAsync(served, "operations?read=eventual"));
    }

    /// <summary>What was published never changes.</summary>
    [Fact]
    public async Task A_configuration_that_the_node_has_is_told_by_its_number_without_g0()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Known = Old(ClusterRecords.WithTwoConfigurations());

        var first = await GetAsync(served, "query?number=1");

        Assert.Equal((200, 1), (first.Status, QueryJson.Read(Encoding.UTF8.GetBytes(first.Body)).Number));
    }

    /// <summary>As it was before the last configuration and all operations.</summary>
    private static ClusterRecord Old(ClusterRecord record) => record with { Configurations = record.Configurations[..^1], Operations = [] };

    private static async Task<(int Status, string Body)> StatusAndBodyAsync(ServedDoor served, string target)
    {
        var answer = await GetAsync(served, target);
        return (answer.Status, answer.Body);
    }

    private static Task<RawResponse> GetAsync(ServedDoor served, string target) =>
        served.AskAsync($"GET /v1/controller/{target} HTTP/1.1\r\nHost: x\r\n\r\n");
}
