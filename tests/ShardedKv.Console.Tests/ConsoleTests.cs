using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>What operators and developers do with the console, in a real browser.</summary>
[Collection(nameof(BackedUpCluster))]
public sealed class ConsoleTests(BackedUpCluster console)
{
    [SkippableFact]
    public async Task A_key_is_found_and_changed_and_the_console_of_another_node_shows_the_change()
    {
        await using var here = await console.OpenAsync("n1", "#keys");
        await console.PutAsync("basket/17", """{"owner":"dave"}""", "?expires-after=1h");
        await console.PutAsync("basket/18", "book");
        await using var there = await console.OpenAsync("n2", "#keys?key=basket/17");
        await Expect(there.Field("Value")).ToHaveTextAsync("{\n  \"owner\": \"dave\"\n}");

        await here.Field("Begins with").FillAsync("basket/");
        await here.Button("Find").ClickAsync();
        await here.Link("basket/17").ClickAsync();
        await here.Button("Edit").ClickAsync();
        await here.SaveAsync("sold");

        await Expect(here.Field("Value")).ToHaveTextAsync("sold");
        await Expect(there.Field("Value")).ToHaveTextAsync("sold");
        using var answer = await console.Http.GetAsync(console.AddressOf("n3", "basket/17"));
        await Expect(there.Main).ToContainTextAsync($"Revision {answer.Headers.ETag!.Tag.Trim('"')} ");
        Assert.True(answer.Headers.Contains("Expires-In"), "the edited key expires no more");
    }

    [SkippableFact]
    public async Task A_large_value_is_listed_with_its_size()
    {
        await using var page = await console.OpenAsync("n1", "#keys");
        await console.PutAsync("films/short", new string('x', 2 << 20));

        await page.Field("Begins with").FillAsync("films/");
        await page.Button("Find").ClickAsync();

        await Expect(page.Main).ToContainTextAsync("(2.0 MiB, in parts)");
    }

    [SkippableFact]
    public async Task A_shard_is_moved_and_followed_until_it_is_there()
    {
        await using var page = await console.OpenAsync("n1", "#shards");
        await console.PutAsync("something", "to move");
        var from = (await console.Cluster.StatusAsync(page.Node)).Shards[3].Group;
        var to = 3 - from;
        await Expect(page.Row("s3")).ToContainTextAsync($"g{from}");

        await page.Button("Move s3").ClickAsync();
        await page.Button("Continue").ClickAsync();
        await Expect(page.Dialog.Last).ToContainTextAsync($"It leaves g{from}, and stays in g{to}");
        await page.Dialog.GetByRole(AriaRole.Button, new() { Name = "Move" }).ClickAsync();

        await Expect(page.Main.GetByRole(AriaRole.Status)).ToHaveTextAsync($"Move s3 to g{to}: ✓ done");
        await Expect(page.Region("Moving shards")).ToHaveCountAsync(0);
        await page.Link("Shards").ClickAsync();
        await Expect(page.Row("s3")).ToContainTextAsync($"g{to}");
    }

    [SkippableFact]
    public async Task How_far_a_shard_is_on_its_way_is_told()
    {
        await using var page = await console.OpenAsync("n1");
        await page.Page.RouteAsync("**/v1/status*", async route =>
        {
            var answer = await route.FetchAsync();
            var status = JsonNode.Parse(await answer.TextAsync())!;
            status["shards"]![5]!["copy"] = JsonNode.Parse("""{"from":1,"to":2,"number":9,"isAnnounced":true,"rows":7,"bytes":41943040,"isClose":false}""");
            status["shards"]![5]!["copy"]!["totalBytes"] = 100 << 20;
            status["shards"]![5]!["copy"]!["progress"] = "40 MiB of 100 MiB, about 6 s left";
            await route.FulfillAsync(new() { Response = answer, Body = status.ToJsonString() });
        });

        var way = page.Page.GetByRole(AriaRole.Region, new() { Name = "Moving shards" });
        await Expect(way).ToContainTextAsync("Copied 40 MiB of 100 MiB, about 6 s left");
        await Expect(way.GetByRole(AriaRole.Progressbar)).ToHaveAttributeAsync("value", "0.4");
        await page.Page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
    }

    [SkippableFact]
    public async Task A_node_dies_and_the_page_says_so_within_two_seconds()
    {
        await using var page = await console.OpenAsync("n1");

        await SaysWithinTwoSecondsAsync(page, "Start n3, or check the network", async says =>
        {
            await Expect(page.Row("n3")).ToContainTextAsync("answers");
            Signals.Send(console.Cluster.NodeProcessId("n3"), Signals.Kill);
            await says();
            await console.Cluster.WaitForAsync(page.Node, "n3 is back", status => StatusClient.CaughtUp(status, "n3"));
        });
    }

    [SkippableFact]
    public async Task A_page_whose_node_is_silent_says_so_within_two_seconds_keeps_what_it_has_shown_and_goes_on_by_itself()
    {
        await using var page = await console.OpenAsync("n2");
        var alert = page.Page.GetByRole(AriaRole.Alert);

        await SaysWithinTwoSecondsAsync(page, "n2 does not answer", async says =>
        {
            await Expect(page.Row("n1")).ToContainTextAsync("answers");
            var process = console.Cluster.NodeProcessId("n2");
            Signals.Send(process, Signals.Stop);
            try
            {
                await says();
                await Expect(alert).ToContainTextAsync("The data shown is from");
                await Expect(page.Row("n1")).ToContainTextAsync("answers");
            }
            finally
            {
                Signals.Send(process, Signals.Continue);
            }

            await Expect(alert).ToBeEmptyAsync();
            await console.Cluster.WaitForAsync(page.Node, "n2 is back", status => StatusClient.CaughtUp(status, "n2"));
        });
    }

    [SkippableFact]
    public async Task Keys_and_values_are_shown_as_they_are_and_never_become_a_part_of_the_page()
    {
        const string Html = "<img src=x onerror=alert(1)>";
        await using var page = await console.OpenAsync("n1", "#keys?prefix=odd");
        await console.PutAsync($"odd/{Html}", Html);
        using var bytes = new ByteArrayContent([0x00, 0xff, 0x41]);
        using var answer = await console.Http.PutAsync(new Uri(page.Node, "/v1/kv/odd/%FF%0A%22"), bytes);
        answer.EnsureSuccessStatusCode();

        await page.Page.ReloadAsync();
        await Expect(page.Row($"odd/{Html}")).ToContainTextAsync(Html);
        await page.Link($"odd/{Html}").ClickAsync();
        await Expect(page.Field("Value")).ToHaveTextAsync(Html);
        await page.Link("Close").ClickAsync();
        await page.Link("odd/\\xff\\n\"").ClickAsync();

        await Expect(page.Field("Value")).ToContainTextAsync("00 ff 41");
        Assert.Equal(0, await page.Page.Locator("img").CountAsync());
    }

    [SkippableFact]
    public async Task Of_two_editors_the_second_sees_both_values_and_overwrites_nothing_unseen()
    {
        await using var first = await console.OpenAsync("n1", "#keys?key=page");
        await console.PutAsync("page", "draft");
        await using var second = await console.OpenAsync("n2", "#keys?key=page");
        await first.Button("Edit").ClickAsync();
        await second.Button("Edit").ClickAsync();
        await second.Field("Value").FillAsync("second");

        // Until it saves, the second does not learn of the change by itself.
        var isBlind = true;
        await second.Page.RouteAsync(url => Regex.IsMatch(url, @"/v1/(kv\?|transaction)"), route =>
        {
            isBlind &= route.Request.Method == "GET";
            return isBlind ? route.FulfillAsync(new() { Status = 304 }) : route.ContinueAsync();
        });
        await first.SaveAsync("first");
        await second.Button("Save").ClickAsync();

        await Expect(second.Main).ToContainTextAsync("This key has changed meanwhile");
        await Expect(second.Field("Theirs")).ToHaveTextAsync("first");
        await Expect(second.Field("Yours")).ToHaveValueAsync("second");
        Assert.Equal("first", await console.Http.GetStringAsync(console.AddressOf("n3", "page")));

        await second.Button("Save yours over it").ClickAsync();
        await Expect(first.Field("Value")).ToHaveTextAsync("second");
    }

    [SkippableFact]
    public async Task A_key_is_made_and_deleted_with_the_keyboard_alone()
    {
        await using var page = await console.OpenAsync("n1", "#keys?prefix=typed");
        await Expect(page.Main).ToContainTextAsync("No such key.");

        await TabToAsync(page, "New key…");
        await page.Page.Keyboard.PressAsync("Enter");
        await page.Page.Keyboard.TypeAsync("/1");
        await page.Page.Keyboard.PressAsync("Tab");
        await page.Page.Keyboard.TypeAsync("by hand");
        await TabToAsync(page, "Create");
        await page.Page.Keyboard.PressAsync("Enter");
        await Expect(page.Field("Value")).ToHaveTextAsync("by hand");

        await TabToAsync(page, "Delete…");
        await page.Page.Keyboard.PressAsync("Enter");
        await TabToAsync(page, "Delete");
        await page.Page.Keyboard.PressAsync("Enter");
        await Expect(page.Main).ToContainTextAsync("This key does not exist.");
        await TabToAsync(page, "Close");
        await page.Page.Keyboard.PressAsync("Enter");
        await Expect(page.Main).ToContainTextAsync("No such key.");
    }

    [SkippableFact]
    public async Task Each_view_fits_a_phone()
    {
        await using var page = await console.OpenAsync("n1", width: 360);
        var views = new[]
        {
            ("Shards", "Shards"), ("s0", "Shard s0"), ("n2", "Node n2"), ("Keys", "Keys"),
            ("Busiest and largest keys", "Busiest and largest keys"), ("Locks", "Locks"), ("Events", "Events"),
            ("Jobs", "Jobs"),
            ("Backups", "Backups"), ("Operations", "Operations"), ("Overview", "✓ Healthy"),
        };
        foreach (var (view, title) in views)
        {
            await page.Link(view).First.ClickAsync();

            await Expect(page.Main.Locator("h1")).ToHaveTextAsync(title);
            await Expect(page.Main).Not.ToContainTextAsync("Loading …");

            Assert.Equal((view, 360), (view, await page.Page.EvaluateAsync<int>("document.documentElement.scrollWidth")));
        }
    }

    /// <summary>Other tests may have the processors for a moment, so the page is late only when it is late three times.</summary>
    /// <param name="attempt">Causes it, and waits by the function that it gets.</param>
    private static async Task SaysWithinTwoSecondsAsync(ConsolePage page, string text, Func<Func<Task>, Task> attempt)
    {
        var times = new List<TimeSpan>();
        do
        {
            await attempt(async () =>
            {
                var since = Stopwatch.StartNew();
                await page.SaysAsync(text);
                times.Add(since.Elapsed);
            });
        }
        while (times[^1] > TimeSpan.FromSeconds(2) && times.Count < 3);

        Assert.InRange(times[^1], TimeSpan.Zero, TimeSpan.FromSeconds(2));
    }

    private static async Task TabToAsync(ConsolePage page, string name)
    {
        const int StepsMax = 40;
        for (var step = 0; step < StepsMax; step++)
        {
            await page.Page.Keyboard.PressAsync("Tab");
            if (await page.Page.EvaluateAsync<string>("document.activeElement.textContent") == name)
            {
                return;
            }
        }

        Assert.Fail($"{StepsMax} times Tab does not lead to '{name}'.");
    }
}
