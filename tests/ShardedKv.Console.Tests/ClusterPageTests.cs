using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>The pages of nodes, shards, balancing and backups.</summary>
[Collection(nameof(BackedUpCluster))]
public sealed class ClusterPageTests(BackedUpCluster console)
{
    [SkippableFact]
    public async Task A_node_has_a_page_with_its_figures_charts_copies_and_settings()
    {
        await using var page = await console.OpenAsync("n1");

        await page.Region("Nodes").GetByRole(AriaRole.Link, new() { Name = "n2" }).ClickAsync();

        await Expect(page.Main.Locator("h1")).ToHaveTextAsync("Node n2");
        await Expect(page.Main).ToContainTextAsync(new Regex(@"Uptime\d+ (second|minute).*Memory[\d.]+ [MG]iB"));
        await Expect(page.Main.GetByRole(AriaRole.Img).First)
            .ToHaveTextAsync(new Regex(@"^\S+/s\S+/s0(\d\d:\d\d:\d\d UTC){3}$"));
        await Expect(page.Row("g1")).ToContainTextAsync(new Regex("leader|follower"));
        await Expect(page.Row("node.name")).ToContainTextAsync("n2");
        await Expect(page.Row("balance.enabled")).ToHaveCountAsync(0);
        await page.Field("Also show the defaults").CheckAsync();
        await Expect(page.Row("balance.enabled")).ToContainTextAsync("(default)");
    }

    [SkippableFact]
    public async Task A_key_leads_to_its_shard_whose_page_names_it_among_the_busiest()
    {
        await using var page = await console.OpenAsync("n1", "#keys?key=visits");
        await console.PutAsync("visits", "1");
        var info = await console.GetAsync("key-info?key=visits");

        await page.Link($"s{info["shard"]}").ClickAsync();

        await Expect(page.Main.Locator("h1")).ToHaveTextAsync($"Shard s{info["shard"]}");
        await Expect(page.Main).ToContainTextAsync($"Groupg{info["group"]}Leadern");
        await Expect(page.Region("Copies").GetByRole(AriaRole.Link)).ToHaveCountAsync(3);
        var listed = Expect(page.Region("Busiest keys")).ToContainTextAsync("visits");
        while (!listed.IsCompleted)
        {
            await console.Http.GetStringAsync(console.AddressOf("n2", "visits"));
        }

        await listed;
    }

    [SkippableFact]
    public async Task A_shard_is_never_offered_the_group_that_it_is_in()
    {
        await using var page = await console.OpenAsync("n1", "#operations");
        var shards = (await console.Cluster.StatusAsync(page.Node)).Shards;
        var targets = page.Dialog.Locator("select[name=group]");

        await page.Button("Move a shard…").ClickAsync();
        await Expect(targets).ToHaveValueAsync($"{3 - shards[0].Group}");
        await page.Dialog.Locator("select[name=shard]")
            .SelectOptionAsync($"{shards.First(shard => shard.Group != shards[0].Group).Shard}");

        await Expect(targets).ToHaveValueAsync($"{shards[0].Group}");
    }

    [SkippableFact]
    public async Task Mixed_versions_and_the_balancers_moves_are_shown()
    {
        await using var page = await console.OpenAsync("n1");
        var status = await console.GetAsync("status");
        foreach (var (node, version) in status["nodes"]!.AsArray().Zip(["1.0", "1.1", "1.0"]))
        {
            node!["version"] = version;
        }

        status["balance"] = JsonNode.Parse(
            """{"state":"All is even.","moves":[{"at":"2026-03-02T14:07:31+00:00","reason":"s3 leaves busy n2."}]}""");
        var judged = JudgedStatus.Of(status);
        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = judged }));

        await page.SaysAsync("The nodes run different versions: 1.0 on n1, n3; 1.1 on n2.");
        await page.Link("Operations").ClickAsync();
        await Expect(page.Region("Balancing")).ToContainTextAsync(new Regex("All is even.*2026.*s3 leaves busy n2"));
        await Expect(page.Region("Balancing").GetByRole(AriaRole.Link)).ToHaveTextAsync(["s3", "n2"]);
    }

    [SkippableFact]
    public async Task A_finished_move_stays_done_while_the_shards_have_no_leader()
    {
        await using var page = await console.OpenAsync("n1");
        var status = await console.GetAsync("status");
        foreach (var shard in status["shards"]!.AsArray())
        {
            shard!["state"] = "Leaderless";
        }

        var operations = $$"""
            {"operations":[{"operation":"1","kind":"move","state":"done","asked":{"shard":1,"group":2},
              "number":{{status["configurationNumber"]}} }]}
            """;
        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = $"{status}" }));
        await page.Page.RouteAsync("**/operations?*", route => route.FulfillAsync(new() { Body = operations }));

        await page.Page.GotoAsync($"{page.Node}console/?again#operations");

        await Expect(page.Row("Move s1 to g2")).ToContainTextAsync("done");
    }

    [SkippableFact]
    public async Task The_backups_page_shows_the_newest_restore_point()
    {
        await using var page = await console.OpenAsync("n2", "#backups");

        await page.SaysAsync("The newest restore point is");

        var manifest = Directory.GetFiles(Path.Combine(console.Target, "points"), "*", SearchOption.AllDirectories)[0];
        await Expect(page.Region("Restore points")).ToContainTextAsync(Path.GetFileName(manifest).Split('.')[0]);
        await Expect(page.Main).ToContainTextAsync("Interval1 hourKept for7 daysEncryptedno");
    }

    [SkippableFact]
    public async Task A_restore_point_is_taken_and_its_time_has_a_zone()
    {
        await using var page = await console.OpenAsync("n2", "#backups");

        await page.Button("Take a restore point…").ClickAsync();
        var answer = await page.Page.RunAndWaitForResponseAsync(
            () => page.Button("Take").ClickAsync(), "**/v1/restore-points");

        Assert.Equal(200, answer.Status);
        await Expect(page.Dialog).ToHaveCountAsync(0);
        await Expect(page.Region("Restore points")).ToContainTextAsync(" UTC");
    }

    [SkippableFact]
    public async Task Without_a_schedule_the_backups_page_says_how_to_set_one_up()
    {
        await using var page = await console.OpenAsync("n1");
        await page.Page.RouteAsync(
            "**/v1/backups", route => route.FulfillAsync(new() { Body = """{"scheduled":false}""" }));

        await page.Link("Backups").ClickAsync();

        await Expect(page.Main).ToContainTextAsync(new Regex("not set up.*sharded-kv.backup {"));
    }
}
