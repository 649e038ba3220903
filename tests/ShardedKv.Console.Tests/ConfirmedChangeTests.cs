using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>Each change that asks first meets another client's write, a lost answer, a slow node and a double click.
/// </summary>
[Collection(nameof(BackedUpCluster))]
public sealed partial class ConfirmedChangeTests(BackedUpCluster console, RunningShop shop) : IClassFixture<RunningShop>
{
    private readonly string _id = $"{Guid.NewGuid():n}";

    public static TheoryData<string> Actions =>
        ["erase", "replace", "edit", "delete", "drop", "import", "run", "cancel", "rebuild", "move", "break"];

    [SkippableTheory, MemberData(nameof(Actions))]
    public async Task It_leaves_what_its_user_has_not_seen(string action)
    {
        var change = await PrepareAsync(action);
        await using var page = change.Page;
        await change.Interfere();
        var theirs = await change.State();

        await change.Button.ClickAsync();

        await Expect(page.Page.Locator("body")).ToContainTextAsync(Refusal());
        Assert.Equal(theirs, await change.State());
    }

    [SkippableTheory, MemberData(nameof(Actions))]
    public async Task It_is_done_once_after_a_double_click_and_a_lost_answer(string action)
    {
        var change = await PrepareAsync(action);
        await using var page = change.Page;
        var (before, sent, after) = (await change.State(), 0, new TaskCompletionSource<string>());
        await page.Page.RouteAsync(Confirmation(), async route =>
        {
            if (Interlocked.Increment(ref sent) > 1)
            {
                await route.ContinueAsync();
                return;
            }

            await route.FetchAsync();
            while (await change.State() == before)
            {
                await Task.Delay(100);
            }

            after.SetResult(await change.State());
            await route.AbortAsync();
        });

        await change.Button.DblClickAsync();

        // The console repeats a change of the cluster or a lock by itself, and leaves that of a repair to its user.
        if (action is "move" or "break")
        {
            await Expect(page.Dialog).ToHaveCountAsync(0);
        }
        else
        {
            await page.SaysAsync("It is not known how far the repair has got");
            await change.Button.ClickAsync();
            await (action == "import"
                ? page.SaysAsync("Nothing needs to be changed")
                : Expect(page.Dialog.Last).ToContainTextAsync(Refusal()));
        }

        Assert.Equal((2, await after.Task), (sent, await change.State()));
    }

    [SkippableTheory, MemberData(nameof(Actions))]
    public async Task Cancel_at_a_slow_node_sends_nothing_more_and_says_that_it_may_have_happened(string action)
    {
        var change = await PrepareAsync(action);
        await using var page = change.Page;
        var (before, sent, first) = (await change.State(), 0, new TaskCompletionSource());
        await page.Page.RouteAsync(Confirmation(), _ =>
        {
            Interlocked.Increment(ref sent);
            first.TrySetResult();
        });
        await change.Button.ClickAsync();
        await first.Task;

        await page.Button("Cancel").Last.ClickAsync();

        await page.SaysAsync("may have been applied");
        await Task.Delay(TimeSpan.FromSeconds(1.5));
        Assert.Equal((1, before), (sent, await change.State()));
    }

    [SkippableFact]
    public async Task A_button_that_does_not_ask_leaves_what_its_user_has_not_seen()
    {
        console.NeedBrowser();
        await OrderAsync(_id);
        await using var page = await console.OpenAsync(shop.Store, "#projection?name=sales");
        await page.Page.RouteAsync(Confirmation(), async route =>
        {
            await shop.UntilAsync("POST sales/rebuild");
            await route.ContinueAsync();
        });

        await page.Button("Pause").DblClickAsync();

        await Expect(page.Main).ToContainTextAsync(Refusal());
        Assert.DoesNotContain("\"paused\":true", await shop.TextAsync("store/v1/projection?name=sales"), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task The_node_says_what_a_change_of_the_cluster_would_do_or_why_it_cannot()
    {
        await using var page = await console.OpenAsync("n1", "#operations");

        await page.Button("Remove groups…").ClickAsync();
        await page.Dialog.GetByRole(AriaRole.Checkbox).First.CheckAsync();
        await page.Dialog.GetByRole(AriaRole.Checkbox).Last.CheckAsync();
        await page.Button("Continue").ClickAsync();
        await page.SaysAsync("The last group may not leave");
        await page.Button("Cancel").ClickAsync();

        await page.Button("Drain nodes…").ClickAsync();
        await page.Dialog.GetByRole(AriaRole.Checkbox).Last.CheckAsync();
        await page.Button("Continue").ClickAsync();
        await page.SaysAsync("the data has only 2 copies. The cluster stops while either node is down.");
        Assert.DoesNotContain("drain", $"{await console.GetAsync("controller/operations")}", StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_long_list_of_reminders_has_its_count_and_a_next_page()
    {
        console.NeedBrowser();
        foreach (var number in Enumerable.Range(10, 21))
        {
            await OrderAsync($"{_id}{number}");
        }

        await using var page = await console.OpenAsync(shop.Store, $"#jobs?name={_id}");

        await Expect(page.Main).ToContainTextAsync(new Regex(@"Waiting \(20 of \d\d\)"));
        await page.Link("Next reminders").ClickAsync();
        await Expect(page.Link($"{_id}30")).ToBeVisibleAsync();
        await Expect(page.Link("Next reminders")).ToHaveCountAsync(0);
    }

    [GeneratedRegex("confirm=true|revision=|locks/break")]
    private static partial Regex Confirmation();

    [GeneratedRegex("has changed|no longer has the lock|has no (reminder|collection)|been deleted since")]
    private static partial Regex Refusal();

    private async Task OrderAsync(string id)
    {
        await shop.UntilAsync($"PUT orders/{id}/1/book");
        await shop.UntilAsync($"POST orders/{id}/checkout/{id}");
        await shop.UntilAsync($"GET customers/{id}/orders", id);
    }

    /// <summary>Only the button that confirms the action is left to press.</summary>
    private async Task<Change> PrepareAsync(string action)
    {
        console.NeedBrowser();
        return await (action switch
        {
            "erase" or "replace" => OfEntityAsync(action == "erase"),
            "edit" or "delete" => OfValueAsync(action == "edit"),
            "run" or "cancel" => OfReminderAsync(action == "run"),
            "drop" => DropAsync(),
            "import" => ImportAsync(),
            "rebuild" => RebuildAsync(),
            "move" => MoveAsync(),
            _ => BreakAsync(),
        });
    }

    private async Task<ConsolePage> OpenAsync(string hash, string button, Uri? store = null)
    {
        var page = await console.OpenAsync(store ?? shop.Store, hash);
        await page.Button(button).ClickAsync();
        return page;
    }

    private async Task<Change> OfEntityAsync(bool erases)
    {
        await OrderAsync(_id);
        await (erases ? Task.CompletedTask : shop.UntilAsync("POST store/v1/restore-points"));
        await shop.UntilAsync($"POST orders/{_id}/payment");
        var page = await OpenAsync($"#events?id=order-{_id}", erases ? "Erase…" : "Restore from a backup…");
        if (!erases)
        {
            await page.Dialog.Locator("select[name=mode]").SelectOptionAsync("replace");
            await page.Button("Continue").ClickAsync();
        }

        return await Change.OfAsync(
            page, erases ? "Erase" : "Restore", () => shop.UntilAsync($"POST orders/{_id}/shipment"),
            () => shop.TextAsync($"store/v1/events?id=order-{_id}"));
    }

    private async Task<Change> OfValueAsync(bool edits)
    {
        await OrderAsync(_id);
        var page = await OpenAsync($"#collection?name={{billing}}/orders&id={_id}", edits ? "Edit…" : "Delete…");
        if (edits)
        {
            var editor = page.Dialog.Locator("textarea");
            await editor.FillAsync((await editor.InputValueAsync()).Replace("false", "true", StringComparison.Ordinal));
            await page.Button("Continue").ClickAsync();
        }

        var value = $"store/v1/values?collection={{billing}}/orders&is={_id}";
        return await Change.OfAsync(page, edits ? "Save" : "Delete", PayAsync, StateAsync);

        async Task PayAsync()
        {
            await shop.UntilAsync($"POST orders/{_id}/payment");
            await shop.UntilAsync($"GET {value}", "true");
        }

        // The application gives an edited value a new revision when it indexes it.
        async Task<string> StateAsync() =>
            $"{JsonNode.Parse(await shop.TextAsync(value))!["values"]!.AsArray().FirstOrDefault()?["payload"]}";
    }

    private async Task<Change> OfReminderAsync(bool runs)
    {
        await OrderAsync(_id);
        await shop.UntilAsync("POST store/v1/reminders/pause?queue=orders");
        var reminder = $"queue=orders&name={_id}";
        return await Change.OfAsync(
            await OpenAsync($"#reminder?{reminder}", runs ? "Run now…" : "Cancel the reminder…"),
            runs ? "Run now" : "Delete it",
            () => shop.UntilAsync($"POST store/v1/reminders/run?{reminder}&confirm=true"),
            () => shop.TextAsync($"store/v1/reminders/cancel?{reminder}", HttpMethod.Post));    // its plan has the revision
    }

    private async Task<Change> DropAsync()
    {
        await shop.UntilAsync(
            "POST store/v1/collections/import?confirm=true",
            body: $$$"""{"collection":{"format":1,"name":"{{{_id}}}","indexes":[]}}{"end":true}""");
        return await Change.OfAsync(
            await OpenAsync($"#collection?name={_id}", "Drop the collection…"),
            "Drop",
            () => shop.UntilAsync($"POST store/v1/values/put?collection={_id}&id=a&confirm=true", body: "1"),
            () => shop.TextAsync($"store/v1/values?collection={_id}"));
    }

    private async Task<Change> ImportAsync()
    {
        var header = $$$"""{"collection":{"format":1,"name":"{{{_id}}}","indexes":[]}}""";
        await shop.UntilAsync("POST store/v1/collections/import?confirm=true", body: header + """{"end":true}""");
        var page = await OpenAsync("#data", "Import a collection…");
        await page.Dialog.Locator("[type=file]").SetInputFilesAsync(new FilePayload
        {
            Name = "values.jsonl",
            MimeType = "text/plain",
            Buffer = Encoding.UTF8.GetBytes(header + """{"value":{"id":"a","payload":"1"}}{"end":true}"""),
        });
        await page.Dialog.Locator("select[name=mode]").SelectOptionAsync("replace");
        await page.Button("Continue").ClickAsync();
        return await Change.OfAsync(
            page, "Import",
            () => shop.UntilAsync($"POST store/v1/values/put?collection={_id}&id=b&confirm=true", body: "2"),
            () => shop.TextAsync($"store/v1/values?collection={_id}"));
    }

    /// <summary>A rebuild shows in a key that no event has made.</summary>
    private async Task<Change> RebuildAsync()
    {
        var junk = $"store/v1/kv/{Uri.EscapeDataString($"{{sales}}/product/{_id}")}";
        await OrderAsync(_id);
        await RebuildAndAddJunkAsync();
        return await Change.OfAsync(
            await OpenAsync("#projection?name=sales", "Rebuild…"), "Rebuild", RebuildAndAddJunkAsync,
            () => shop.TextAsync(junk));

        async Task RebuildAndAddJunkAsync()
        {
            await shop.UntilAsync("POST sales/rebuild");
            while ((await shop.TextAsync("store/v1/projection?name=sales"))
                .Contains("rebuiltPercent", StringComparison.Ordinal))
            {
                await Task.Delay(100);
            }

            await shop.UntilAsync($"PUT {junk}", body: "1");
        }
    }

    private async Task<Change> MoveAsync()
    {
        var page = await OpenAsync("#operations", "Move a shard…", console.Cluster.AddressOf("n1"));
        var shard = await page.Dialog.Locator("select[name=shard]").InputValueAsync();
        var group = await page.Dialog.Locator("select[name=group]").InputValueAsync();
        await page.Button("Continue").ClickAsync();
        return await Change.OfAsync(
            page, "Move", () => console.PostAsync("controller/move", $$"""{"shard":{{shard}},"group":{{group}}}"""), CountAsync);

        // The next test must not find a move that is still pending.
        async Task<string> CountAsync()
        {
            var all = (await console.GetAsync("controller/operations"))["operations"]!.AsArray();
            return all.Any(one => $"{one!["state"]}" == "pending") ? await CountAsync() : $"{all.Count}";
        }
    }

    private async Task<Change> BreakAsync()
    {
        var acquire = $$"""{"op":"acquire","lock":"{{_id}}","holder":"me","expiresAfterMs":600000}""";
        var token = (await console.PostAsync("lock", acquire))["token"];
        var page = await OpenAsync($"#locks?prefix={_id}", "Break…", console.Cluster.AddressOf("n1"));
        await page.Field("At once").CheckAsync();
        return await Change.OfAsync(page, "Break", PassOnAsync, HolderAsync);

        async Task PassOnAsync()
        {
            await console.PostAsync("locks/break", $$"""{"token":"{{token}}","now":true}""");
            await console.PostAsync("lock", acquire.Replace("\"me\"", "\"next\"", StringComparison.Ordinal));
        }

        async Task<string> HolderAsync() =>
            $"{(await console.GetAsync($"locks?prefix={_id}"))["locks"]!.AsArray().FirstOrDefault()?["token"]}";
    }

    /// <param name="Interfere">Makes another client's write.</param>
    /// <param name="State">Reads what the action changes.</param>
    private sealed record Change(ConsolePage Page, ILocator Button, Func<Task> Interfere, Func<Task<string>> State)
    {
        public static async Task<Change> OfAsync(
            ConsolePage page, string button, Func<Task> interfere, Func<Task<string>> state)
        {
            await Expect(page.Button(button)).ToBeVisibleAsync();
            return new(page, page.Button(button), interfere, state);
        }
    }
}
