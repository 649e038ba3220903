using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>What the console shows when something is wrong.</summary>
public sealed partial class OutageTests(ConsoleCluster console) : IClassFixture<ConsoleCluster>
{
    [SkippableFact]
    public async Task With_two_of_three_nodes_down_every_view_says_so_and_none_shows_an_empty_result()
    {
        await using var overview = await console.OpenAsync("n1");
        await console.PutAsync("cart/1", "book");

        // Paused, because skv up would start killed nodes again.
        int[] others = [console.Cluster.NodeProcessId("n2"), console.Cluster.NodeProcessId("n3")];
        Array.ForEach(others, process => Signals.Send(process, Signals.Stop));
        try
        {
            await Expect(overview.Main).ToContainTextAsync("0 of 8 shards are served");
            await using var keys = await console.OpenAsync("n1", "#keys?prefix=cart/");
            await using var operations = await console.OpenAsync("n1", "#operations");
            await using var locks = await console.OpenAsync("n1", "#locks");
            await using var events = await console.OpenAsync("n1", "#events");
            foreach (var page in new[] { overview, keys, operations, locks, events })
            {
                await Expect(page.Page.GetByRole(AriaRole.Alert))
                    .ToContainTextAsync("2 of 3 nodes are not reachable from n1. Start n2 or n3, or check");
            }

            await Expect(overview.Main).Not.ToContainTextAsync(WrongAdvice());
            await Expect(operations.Button("Drain nodes…")).ToBeDisabledAsync();
            await Expect(overview.Main).ToContainTextAsync(Failures());
            await Expect(keys.Main).ToContainTextAsync("The keys could not be read.");
            await Expect(keys.Main).Not.ToContainTextAsync("No such key");
            await Expect(locks.Main).ToContainTextAsync("The locks could not be read.");
            await Expect(events.Main).ToContainTextAsync("The persistence IDs could not be read.");
            await overview.Link("n2").First.ClickAsync();
            await Expect(overview.Main).ToContainTextAsync("The settings are unknown");
        }
        finally
        {
            Array.ForEach(others, process => Signals.Send(process, Signals.Continue));
        }

        await Expect(overview.Page.GetByRole(AriaRole.Alert)).ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task An_absent_read_only_node_is_a_warning_with_its_lag_and_the_cluster_is_healthy()
    {
        await using var page = await console.OpenAsync("n1");
        await Expect(page.Main).ToContainTextAsync("Healthy");
        using var http = new HttpClient();
        var status = JsonNode.Parse(await http.GetStringAsync(new Uri($"{page.Node}v1/status")))!;
        status["nodes"]!.AsArray().Add(JsonNode.Parse(
            """{"name": "n4", "reachable": false, "isReadOnly": true, "lagEntries": 120, "lagMs": 45000}"""));

        var judged = JudgedStatus.Of(status);
        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = judged }));

        await Expect(page.Main).ToContainTextAsync("Read-only node n4: not reachable from n1. Start it");
        await Expect(page.Row("n4")).ToContainTextAsync("no answer, read-only");
        await Expect(page.Row("n4")).ToContainTextAsync("120 entries, 45 seconds");
        await Expect(page.Main).ToContainTextAsync("Healthy");
    }

    [SkippableFact]
    public async Task The_overview_says_which_member_was_declared_dead_when_and_why()
    {
        await using var page = await console.OpenAsync("n1");
        await Expect(page.Main).ToContainTextAsync("Nodes");
        await Expect(page.Main).Not.ToContainTextAsync("declared dead");
        using var http = new HttpClient();
        var status = JsonNode.Parse(await http.GetStringAsync(new Uri($"{page.Node}v1/status")))!;
        status["deadMembers"] = JsonNode.Parse(
            """[{"address": "akka.tcp://shop@<b>3</b>:9080", "at": "2026-03-02T14:07:31+00:00", "reason": "it was silent"}]""");

        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = status.ToJsonString() }));

        var members = page.Page.GetByRole(AriaRole.Region, new() { Name = "Members declared dead" });
        await Expect(members).ToContainTextAsync("akka.tcp://shop@<b>3</b>:9080");
        await Expect(members).ToContainTextAsync("2026");
        await Expect(members).ToContainTextAsync("it was silent");
    }

    [SkippableFact]
    public async Task An_error_of_a_proxy_is_not_taken_for_an_absent_key_or_an_empty_store()
    {
        await using var page = await console.OpenAsync("n1");
        await page.Page.RouteAsync(
            "**/v1/{kv,key-sizes}?*", route => route.FulfillAsync(new() { Status = 404, Body = "Not here" }));

        await page.Page.GotoAsync($"{page.Node}console/#keys?key=cart/1");

        await Expect(page.Field("Open key")).ToContainTextAsync("The request failed with status 404");
        await Expect(page.Main).ToContainTextAsync("The keys could not be read.");
        await Expect(page.Main).Not.ToContainTextAsync(EmptyResult());
        await page.Link("Close").ClickAsync();
        await Expect(page.Main).ToContainTextAsync("The prefixes could not be read.");
    }

    [SkippableFact]
    public async Task A_full_disk_and_an_expiring_certificate_are_shown()
    {
        await using var page = await console.OpenAsync("n1");
        await page.Page.RouteAsync("**/v1/status*", async route =>
        {
            var answer = await route.FetchAsync();
            var status = JsonNode.Parse(await answer.TextAsync())!;
            status["nodes"]![1]!["isDiskFull"] = true;
            status["nodes"]![2]!["certificateWarning"] = "the certificate expires in 2 days";
            status["groups"]![1]!["refusesWrites"] = true;
            await route.FulfillAsync(new() { Response = answer, Body = JudgedStatus.Of(status) });
        });

        await Expect(page.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("Writes are refused by g1.");
        await Expect(page.Main).ToContainTextAsync("The disk is full on n2.");
        await Expect(page.Main).ToContainTextAsync("n3: the certificate expires in 2 days");
        await page.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    [SkippableFact]
    public async Task A_finding_of_a_kind_that_the_console_has_never_heard_of_is_shown_as_text()
    {
        await using var page = await console.OpenAsync("n1");
        using var http = new HttpClient();
        var status = JsonNode.Parse(await http.GetStringAsync(new Uri($"{page.Node}v1/status")))!;
        status["health"] = JsonNode.Parse(
            """
            {"verdict": "degraded", "summary": "all but one thing works", "findings":
            [{"code": "new", "severity": "degraded", "text": "the <b>thing</b> is off", "remedy": "Turn it on."}]}
            """);

        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = $"{status}" }));

        await page.SaysAsync("The <b>thing</b> is off. Turn it on.");
        await Expect(page.Main).ToContainTextAsync("Degraded");
    }

    [SkippableFact]
    public async Task A_warning_shows_in_the_header_and_leads_to_its_page()
    {
        await using var page = await console.OpenAsync("n1");
        var status = JsonNode.Parse(await console.Http.GetStringAsync(new Uri($"{page.Node}v1/status")))!;
        status["health"] = JsonNode.Parse(
            """
            {"verdict": "healthy", "summary": "all is served", "findings":
            [{"code": "projection-failing", "severity": "warning", "text": "one fails", "remedy": "Run `skv jobs`."}]}
            """);

        await page.Page.RouteAsync("**/v1/status*", route => route.FulfillAsync(new() { Body = $"{status}" }));

        await Expect(page.Page.GetByRole(AriaRole.Banner)).ToContainTextAsync("! Healthy, 1 warning");
        await Expect(page.Main.GetByRole(AriaRole.Code)).ToHaveTextAsync("skv jobs");
        await page.Link("Open Jobs").ClickAsync();
        await Expect(page.Main.Locator("h1")).ToHaveTextAsync("Jobs");
    }

    [SkippableFact]
    public async Task A_pending_drain_says_what_it_waits_for_and_can_be_cancelled_unlike_a_replacement()
    {
        await using var page = await console.OpenAsync("n1");
        using var http = new HttpClient();
        var status = JsonNode.Parse(await http.GetStringAsync(new Uri($"{page.Node}v1/status")))!;
        var id = new string('a', 32);
        status["operations"] = JsonNode.Parse($$"""[{"id": "{{id}}", "waitingFor": "a leader of g1"}]""");
        status["nodes"]![1]!["reachable"] = false;
        status["nodes"]![1]!["isBeingReplaced"] = true;
        var list = $$$"""
            {"operations": [{"operation": "{{{id}}}", "kind": "drain", "state": "pending", "asked": {"nodes": ["n3"]}},
            {"operation": "b", "kind": "drain", "state": "pending", "reason": "replace n2",
            "asked": {"nodes": ["n2"]}}]}
            """;
        await page.Page.RouteAsync(
            "**/v1/status*", route => route.FulfillAsync(new() { Body = JudgedStatus.Of(status) }));
        await page.Page.RouteAsync("**/v1/controller/operations*", route => route.FulfillAsync(new() { Body = list }));

        await page.Page.GotoAsync($"{page.Node}console/#operations");

        await Expect(page.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("The cluster is replacing n2.");
        await Expect(page.Main).ToContainTextAsync("Waiting for a leader of g1.");
        await Expect(page.Main).ToContainTextAsync("By the cluster");
        await page.Button("Cancel…").ClickAsync();
        await page.Button("Cancel the operation").ClickAsync();

        // The real node answers, and it has never had this operation.
        await Expect(page.Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync($"There is no operation {id}");
    }

    [GeneratedRegex("keys are served|drain", RegexOptions.IgnoreCase)]
    private static partial Regex WrongAdvice();

    [GeneratedRegex(@"Failures[0.]*[1-9]")]
    private static partial Regex Failures();

    [GeneratedRegex("no such key|does not exist|is empty", RegexOptions.IgnoreCase)]
    private static partial Regex EmptyResult();
}
