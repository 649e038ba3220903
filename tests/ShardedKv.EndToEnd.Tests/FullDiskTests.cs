using System.Net;
using ShardedKv.Actors.Status;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A full disk in real processes, on file systems that are really full.</summary>
public sealed class FullDiskTests
{
    private const int Nodes = 3;
    private const long MiB = 1 << 20;

    [Trait("Scenario", "20")]
    [SkippableFact]
    public async Task Without_room_on_any_disk_reads_are_answered_writes_are_refused_and_both_work_again_once_there_is_room()
    {
        using var folder = new TestFolder();
        using var disk = SmallDisk.Mount(folder.Sub("data"), mebibytes: 1500);
        await using var cluster = await RunningCluster.StartAsync(disk.Path, FreePorts.Blocks(Nodes));
        using var http = new HttpClient();
        var key = new Uri(cluster.Addresses[0], "/v1/kv/k");
        Assert.Equal(HttpStatusCode.NoContent, await PutAsync(http, key, "before"));

        disk.FillTo(100 * MiB);

        // The refusal itself is looked at: a leader without room hands over, and the write after it may meet a group between two leaders.
        var refusal = "";
        await UntilAsync(async () =>
        {
            using var answer = await http.PutAsync(key, new StringContent("meanwhile"));
            refusal = await answer.Content.ReadAsStringAsync();
            return answer.StatusCode == HttpStatusCode.InsufficientStorage;
        });
        Assert.Contains("free up space", refusal);
        var read = await http.GetStringAsync(key);
        Assert.Contains(read, (string[])["before", "meanwhile"]);

        disk.MakeRoom();

        await UntilAsync(async () => await PutAsync(http, key, "after") == HttpStatusCode.NoContent);
        Assert.Equal("after", await http.GetStringAsync(key));
    }

    [Trait("Scenario", "20")]
    [Trait("Scenario", "46")]
    [SkippableTheory]
    [InlineData("segmented-log")]
    [InlineData("sqlite")]
    public async Task A_node_whose_disk_is_full_leads_nothing_while_the_others_go_on_and_catches_up_by_itself_once_there_is_room(string journal)
    {
        using var folder = new TestFolder();
        using var disk = SmallDisk.Mount(folder.Sub("n3"), mebibytes: 700);
        await using var nodes = await TestNodes.StartAsync(folder.Path, Nodes, $"sharded-kv.journal.kind = {journal}");
        var (witness, status) = (nodes[0].Address, nodes.Status);
        using var http = new HttpClient();
        await status.WaitForAsync(witness, "n3 leads", s => Leads(s, "n3"));

        // Room enough for the groups themselves, and too little for clients, who notice nothing: not one write is refused.
        disk.FillTo(100 * MiB);
        var left = status.WaitForAsync(witness, "n3 leads nothing", s => !Leads(s, "n3"));
        for (var number = 0; number < 60 || !left.IsCompleted; number++)
        {
            Assert.Equal(HttpStatusCode.NoContent, await PutAsync(http, new Uri(nodes.Addresses[number % Nodes], $"/v1/kv/early{number % 60}"), $"{number % 60}"));
        }

        await left;
        disk.FillTo(0);

        var value = new string('v', 100_000);
        for (var number = 0; number < 300; number++)
        {
            var key = new Uri(nodes.Addresses[number % 2], $"/v1/kv/k{number}");
            await UntilAsync(async () => await PutAsync(http, key, value + number) == HttpStatusCode.NoContent);
        }

        await status.WaitForAsync(
            witness, "a replica on n3 is down", s => s.Groups.Any(g => g.Replicas.Any(r => r is { Node: "n3", Role: "stopped" })));
        Assert.False(Leads(await status.GetAsync(witness), "n3"), "leaders were moved to a full disk");

        disk.MakeRoom();

        await status.WaitForAsync(
            witness,
            "all replicas are at one index",
            s => s.Groups.All(g => g.Replicas.All(r => r.Role is "leader" or "follower" && r.Applied == g.Applied)));
        for (var number = 0; number < 300; number += 50)
        {
            Assert.Equal(value + number, await http.GetStringAsync(new Uri(nodes[2].Address, $"/v1/kv/k{number}")));
        }

        for (var number = 0; number < 60; number++)
        {
            Assert.Equal($"{number}", await http.GetStringAsync(new Uri(nodes[2].Address, $"/v1/kv/early{number}")));
        }

        await status.WaitForAsync(witness, "n3 leads again", s => Leads(s, "n3"));
    }

    private static bool Leads(ClusterStatus status, string node) => status.Groups.Any(group => group.LeaderNode == node);

    private static async Task<HttpStatusCode> PutAsync(HttpClient http, Uri key, string value)
    {
        using var content = new StringContent(value);
        using var answer = await http.PutAsync(key, content);
        return answer.StatusCode;
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var end = DateTime.UtcNow + TimeSpan.FromSeconds(60);
        while (!await holds())
        {
            Assert.True(DateTime.UtcNow < end, "it did not come about within a minute");
            await timer.WaitForNextTickAsync();
        }
    }
}
