using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Node.Http;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public abstract class StatusEndpointTests(Serving serving)
{
    [Fact]
    public async Task Readiness_gives_the_reason_until_the_node_serves()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Health = new NodeHealth.NotServing("No configuration is known yet.");

        var before = await served.AskAsync("GET /healthz/ready HTTP/1.1\r\nHost: x\r\n\r\n");
        var live = await served.AskAsync("GET /healthz/live HTTP/1.1\r\nHost: x\r\n\r\n");
        served.Door.Health = new NodeHealth.Serving();
        var after = await served.AskAsync("GET /healthz/ready HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((503, "1"), (before.Status, before.Header("Retry-After")));
        Assert.Contains("No configuration is known yet.", before.Body, StringComparison.Ordinal);
        Assert.Equal((200, "live\n"), (live.Status, live.Body));
        Assert.Equal((200, "ready\n"), (after.Status, after.Body));
    }

    [Fact]
    public async Task The_status_is_json_that_reads_back_the_same()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Status = new ClusterStatus(
            new Guid("11111111-2222-3333-4444-555555555555"), 1,
            [new NodeRow("n1", "https://n1.example/kv", "127.0.0.1:9080", true, true)],
            [new GroupRow(1, "n1", 2, 7, 6, [new ReplicaRow(4, "n1", "leader", 2, 7, 6), new ReplicaRow(5, "n2", null, null, null, null)])],
            [new ShardRow(0, "00000000", "100000000", 1, "Serving")]);

        var answer = await served.AskAsync("GET /v1/status HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((200, "application/json"), (answer.Status, answer.Header("Content-Type")));
        Assert.Contains("\"leaderNode\":\"n1\"", answer.Body, StringComparison.Ordinal);
        var read = StatusJson.Read(Encoding.UTF8.GetBytes(answer.Body));
        Assert.Equal(StatusJson.Write(served.Door.Status), StatusJson.Write(read));
    }

    [Fact]
    public async Task The_status_gives_the_nodes_addresses_with_the_prefix()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Status =
            ClusterStatus.Unknown with { Nodes = [new NodeRow("n2", "10.0.0.2:8080", null, true, false)] };

        var answer = await served.AskAsync("GET /v1/status HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(
            serving == Serving.StandAlone ? "10.0.0.2:8080" : $"{served.Scheme}://10.0.0.2:8080{served.Prefix}",
            StatusJson.Read(Encoding.UTF8.GetBytes(answer.Body)).Nodes[0].HttpAddress);
    }

    [Theory, InlineData("/metrics"), InlineData("/healthz/live"), InlineData("/healthz/ready")]
    public async Task Scrapers_and_probes_may_add_a_query(string path)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        Assert.Equal(200, (await served.AskAsync($"GET {path}?format=prometheus HTTP/1.1\r\nHost: x\r\n\r\n")).Status);
    }

    [Fact]
    public async Task A_node_whose_actor_is_silent_has_no_status_and_says_so()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Status = null;

        var answer = await served.AskAsync("GET /v1/status HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((503, "1"), (answer.Status, answer.Header("Retry-After")));
        Assert.Contains("The status is unavailable: the node has ended.", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_other_than_the_time_for_silent_nodes_is_refused()
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var unknown = await served.AskAsync("GET /v1/status?all=1 HTTP/1.1\r\nHost: x\r\n\r\n");
        var misplaced = await served.AskAsync("GET /v1/status?read=eventual HTTP/1.1\r\nHost: x\r\n\r\n");
        var known = await served.AskAsync("GET /v1/status?timeout=700ms HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((400, 400, 200), (unknown.Status, misplaced.Status, known.Status));
        Assert.Contains("takes only timeout", misplaced.Body, StringComparison.Ordinal);
    }
}
