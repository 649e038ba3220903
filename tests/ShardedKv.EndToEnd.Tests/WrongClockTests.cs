using System.Net;
using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Machines whose clocks are wrong, and are set while they work.</summary>
public class WrongClockTests
{
    private const int Keys = 12;

    [Trait("Scenario", "45")]
    [SkippableFact]
    public async Task Clocks_that_are_hours_off_are_set_and_are_put_right_change_nothing_that_a_client_sees()
    {
        Assert.True(FakedClock.Library is not null || Environment.GetEnvironmentVariable("CI") != "true", "libfaketime is missing, and CI=true needs it");
        Skip.If(FakedClock.Library is null, "libfaketime is missing");
        using var folder = new TestFolder();
        var clocks = new Dictionary<string, FakedClock>();
        await using var cluster = await TestNodes.StartAsync(
            folder.Sub("nodes"),
            3,
            "sharded-kv { groups = 3, shards = 8 }",
            prepare: node =>
            {
                var clock = clocks[node.Name] = new FakedClock(Path.Combine(folder.Sub("clocks"), node.Name), node.Name switch { "n1" => "+3h", "n2" => "-3h", _ => "+0" });
                foreach (var (name, value) in clock.Environment)
                {
                    node.Environment[name] = value;
                }
            });
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(15));

        var first = await WriteAsync(http, cluster, "first");
        await RemindAsync(cluster);

        clocks["n1"].Set("-2d");
        clocks["n2"].Set("+400d");
        await SeesAsync(http, cluster[0], TimeSpan.FromDays(-2));
        await SeesAsync(http, cluster[1], TimeSpan.FromDays(400));
        await WriteAsync(http, cluster, "second");
        await RemindAsync(cluster);

        await cluster.StopAsync();
        foreach (var node in cluster.All)
        {
            clocks[node.Name].Set("+0");
            node.Start();
        }

        await cluster.HaveLeadersAsync();
        await WriteAsync(http, cluster, "third");

        // What was written under an id is known under it, however often clocks were set since.
        foreach (var (key, revision) in first)
        {
            Assert.Equal(revision, await PutAsync(http, cluster[2], key));
        }
    }

    /// <summary>A client node's reminders follow the median of the clocks, which is right.</summary>
    private static async Task RemindAsync(TestNodes cluster)
    {
        var status = await cluster.Status.WaitForAsync(cluster[0].Address, "it has leaders", StatusClient.HasLeaders);
        var system = ActorSystem.Create("sharded-kv", $$"""
            akka { loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            sharded-kv.bootstrap.nodes = ["n1@{{status.Nodes[0].RemotingAddress}}"]
            """);
        try
        {
            var (patience, delay) = (TimeSpan.FromSeconds(60), TimeSpan.FromSeconds(2));
            await ShardedKvClientNode.Get(system).Store.WaitUntilReadyAsync(patience);
            using var inbox = Inbox.Create(system);
            var (queue, due) = (new KvReminders(system, $"{Guid.NewGuid()}"), DateTimeOffset.UtcNow + delay);
            queue.Start(inbox.Receiver);
            await queue.SetAsync("a", "in an hour", KvSchedule.At(due.AddHours(1)));
            await queue.SetAsync("b", "at", KvSchedule.At(due));
            Assert.Equal(("at", true), (await inbox.ReceiveAsync(patience), DateTimeOffset.UtcNow >= due));
            await queue.CancelAsync("b");

            due = DateTimeOffset.UtcNow + delay;
            await queue.SetAsync("c", "after", KvSchedule.After(delay));
            Assert.Equal(("after", true), (await inbox.ReceiveAsync(patience), DateTimeOffset.UtcNow >= due));
        }
        finally
        {
            await system.Terminate();
        }
    }

    /// <summary>Through every node, so that each is the door once and each leader is met.</summary>
    /// <returns>Each key with its revision.</returns>
    private static async Task<Dictionary<string, string>> WriteAsync(HttpClient http, TestNodes cluster, string round)
    {
        var revisions = new Dictionary<string, string>();
        foreach (var (node, number) in cluster.All.SelectMany(node => Enumerable.Range(0, Keys).Select(number => (node, number))))
        {
            var key = $"{round}-{node.Name}-{number}";
            revisions.Add(key, await PutAsync(http, node, key));
        }

        return revisions;
    }

    /// <summary>Its answers carry the date by its own clock.</summary>
    private static async Task SeesAsync(HttpClient http, TestNode node, TimeSpan offset)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        using var time = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        DateTimeOffset? date = null;
        while (date is not { } seen || (seen - DateTimeOffset.UtcNow - offset).Duration() > TimeSpan.FromMinutes(1))
        {
            await timer.WaitForNextTickAsync(time.Token);
            using var answer = await http.GetAsync(new Uri(node.Address, "/healthz/live"), time.Token);
            date = answer.Headers.Date;
        }
    }

    /// <returns>The write's revision.</returns>
    private static async Task<string> PutAsync(HttpClient http, TestNode node, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(node.Address, $"/v1/kv/{key}")) { Content = new StringContent(key) };
        request.Headers.Add("Idempotency-Key", key);
        using var answer = await http.SendAsync(request);
        Assert.True(answer.StatusCode == HttpStatusCode.NoContent, $"{key} through {node.Name}: {answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
        return answer.Headers.ETag!.Tag;
    }
}
