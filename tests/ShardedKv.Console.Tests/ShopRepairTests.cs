using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>The recipes of the manual, on the running shop and with only the console.</summary>
[Collection(nameof(BackedUpCluster))]
public sealed class ShopRepairTests(BackedUpCluster console)
{
    [SkippableFact]
    public async Task Support_finds_a_customers_orders_reads_one_and_copies_it_to_another_cluster()
    {
        console.NeedBrowser();
        using RunningShop shop = new(), laptop = new();
        using var folder = new TestFolder();
        await OrderAsync(shop);
        await using var page = await console.OpenAsync(shop.Store, "#data");

        await Expect(page.Row("{billing}/orders")).ToContainTextAsync("Values 3");
        await page.Link("{billing}/orders").ClickAsync();
        await page.Main.GetByLabel("Find by").SelectOptionAsync("customer");
        await page.Field("Search for").FillAsync("dave miller");
        await page.Button("Find").ClickAsync();
        await Expect(page.Region("Values").GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["41", "42"]);
        await KeepPictureAsync(page);
        await page.Link("Keep this condition, and add another").ClickAsync();
        await page.SaysAsync("Also:");
        await page.Main.GetByLabel("Comparison").SelectOptionAsync("any");
        await page.Field("Search for").FillAsync("""["dave miller","nobody"]""");
        await page.Main.GetByLabel("Sort by").SelectOptionAsync("descending customer");
        await page.Field("Skip").FillAsync("1");
        await page.Button("Find").ClickAsync();
        await Expect(page.Region("Values").GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["41"]);
        await page.SaysAsync("2 values in all");

        await page.Link("Data").ClickAsync();
        await page.Link("default").ClickAsync();
        await page.Link("order-42").ClickAsync();
        await page.SaysAsync("Events 11 to 13 of 13");
        await Expect(page.Main.GetByRole(AriaRole.Article))
            .ToContainTextAsync(["Snapshot 10", "book", "book", "\"customer\": \"dave miller\""]);
        var download = await page.Page.RunAndWaitForDownloadAsync(() => page.Link("Export").ClickAsync());
        await download.SaveAsAsync(folder.Sub(download.SuggestedFilename));

        await laptop.UntilAsync("GET health", "Healthy");
        await using var other = await console.OpenAsync(laptop.Store, "#data");
        await ImportAsync(other, folder.Sub("order-42.jsonl"), "adds 13 events and 1 snapshot to 'order-42'");
        await laptop.UntilAsync("GET orders/42", "\"line\":\"12\"");
        await laptop.UntilAsync("GET customers/dave miller/orders", "\"42\"");
    }

    [SkippableFact]
    public async Task Support_gets_a_stopped_projection_going_mends_a_collection_and_runs_a_reminder()
    {
        console.NeedBrowser();
        using var shop = new RunningShop();
        using var folder = new TestFolder();
        await OrderAsync(shop);
        await shop.UntilAsync("POST store/v1/restore-points");
        await using var page = await console.OpenAsync(shop.Store, "#data");

        // A release that was rolled back has left an event whose class is gone.
        await File.WriteAllTextAsync(folder.Sub("newer.jsonl"), """
            {"entity":{"format":1,"journal":"default","persistenceId":"order-9","highestSequenceNr":1,"partitions":16}}
            {"event":{"sequenceNr":1,"timestamp":"2027-01-01T00:00:00Z","serializerId":1,"manifest":"","tags":["sales"],"payload":"{\"$type\":\"Shop.Orders.GiftWrapped, Shop\"}"}}
            {"end":true}
            """);
        await ImportAsync(page, folder.Sub("newer.jsonl"), "adds 1 event");
        await shop.UntilAsync("PUT orders/50/1/pen");
        await page.Link("sales").ClickAsync();
        await Expect(page.Region("What stops it")).ToContainTextAsync("at Newtonsoft.Json");
        await page.Button("Skip this event…").ClickAsync();
        await ConfirmAsync(page, "without event 1 of 'order-9'", "Skip");
        await Expect(page.Region("Skipped events")).ToContainTextAsync("order-9 #1");
        await shop.UntilAsync("GET sales", "\"pen\":1");

        await page.Page.GotoAsync($"{shop.Store}console/#collection?name={{billing}}/orders&id=41");
        await page.Button("Edit…").ClickAsync();
        var editor = page.Dialog.Locator("textarea");
        await editor.FillAsync(
            (await editor.InputValueAsync()).Replace("dave miller", "mallory", StringComparison.Ordinal));
        await page.Button("Continue").ClickAsync();
        await ConfirmAsync(page, "becomes \"mallory\"", "Save");
        await shop.UntilAsync("GET customers/mallory/orders", "\"41\"");
        await page.Page.GotoAsync($"{shop.Store}console/#collection?name={{billing}}/orders&id=42");
        await page.SaysAsync("Value 42");
        await page.Button("Delete…").ClickAsync();
        await ConfirmAsync(page, "deletes the value '42'", "Delete");
        await page.SaysAsync("The collection has no such value.");

        await page.Link("Collection {billing}/orders").ClickAsync();
        await page.Button("Restore from a backup…").ClickAsync();
        await page.Dialog.GetByLabel("If the collection has values").SelectOptionAsync("overwrite");
        await page.Button("Continue").ClickAsync();
        await ConfirmAsync(page, "Different, and overwritten: 1 ('41')", "Restore");
        await page.SaysAsync("Stored 2 values");
        await shop.UntilAsync("GET customers/dave miller/orders", "\"41\"");
        await shop.UntilAsync("GET customers/dave miller/orders", "\"42\"");

        await page.Link("Jobs").ClickAsync();
        await page.Field("Reminder begins with").FillAsync("43");
        await page.Button("Find").ClickAsync();
        await page.Link("43").ClickAsync();
        await page.SaysAsync("expire-order");
        await page.Button("Run now…").ClickAsync();
        await ConfirmAsync(page, "will be delivered now instead", "Run now");
        await shop.UntilAsync("GET orders/43", "\"expiredAt\":\"2");
    }

    [SkippableFact]
    public async Task A_slip_or_a_newer_write_loses_nothing_and_an_erased_order_is_restored()
    {
        console.NeedBrowser();
        using var shop = new RunningShop();
        await OrderAsync(shop);
        await shop.UntilAsync("POST store/v1/restore-points");
        await using var page = await console.OpenAsync(shop.Store, "#data");
        await page.Link("{billing}/orders").ClickAsync();

        await page.Button("Drop the collection…").PressAsync("Enter");
        await Expect(page.Dialog).ToContainTextAsync("3 values");
        await page.Page.Keyboard.PressAsync("Enter");
        await Expect(page.Dialog).ToHaveCountAsync(0);

        await page.Button("Add a value…").ClickAsync();
        await page.Dialog.Locator("textarea").FillAsync("""{"payBy":"tomorrow"}""");
        await page.Page.Keyboard.PressAsync("Escape");
        await page.Button("Add a value…").ClickAsync();
        await page.Dialog.GetByLabel("ID", new() { Exact = true }).FillAsync("80");
        await page.Button("Continue").ClickAsync();
        await Expect(page.Dialog.Last).ToContainTextAsync("payBy is a string instead of a date");
        await shop.UntilAsync("PUT orders/80/1/book");
        await shop.UntilAsync("POST orders/80/checkout/eve");
        await shop.UntilAsync("GET customers/eve/orders", "80");
        await page.Button("Save").ClickAsync();
        await Expect(page.Dialog.Last).ToContainTextAsync("has been added meanwhile");
        await page.Page.GoBackAsync();
        await Expect(page.Dialog).ToHaveCountAsync(0);
        await shop.UntilAsync("GET customers/erin/orders", "43");

        await page.Link("default").ClickAsync();
        await page.Link("order-42").ClickAsync();
        await page.Button("Erase…").ClickAsync();
        await ConfirmAsync(page, "up to number 13", "Erase");
        await page.SaysAsync("does not know this persistence ID");
        await page.Button("Restore from a backup…").ClickAsync();
        await page.Button("Continue").ClickAsync();
        await ConfirmAsync(page, "adds 13 events and 1 snapshot", "Restore");
        await page.SaysAsync("Events 11 to 13 of 13");
    }

    [SkippableFact]
    public async Task A_draft_an_addition_and_a_late_question_change_nothing_that_was_not_seen()
    {
        console.NeedBrowser();
        using var shop = new RunningShop();
        await OrderAsync(shop);
        await using var page = await console.OpenAsync(shop.Store, "#collection?name={billing}/orders&id=41");
        await page.Button("Edit…").ClickAsync();
        var editor = page.Dialog.Locator("textarea");
        var edited = (await editor.InputValueAsync()).Replace("dave miller", "mallory", StringComparison.Ordinal);
        await editor.FillAsync(edited);
        await page.Button("Cancel").ClickAsync();
        await shop.UntilAsync("POST orders/41/payment");
        await page.SaysAsync("\"isPaid\": true");

        await page.Button("Edit…").ClickAsync();
        await Expect(page.Dialog).ToContainTextAsync("The value has changed since");
        await page.Button("Continue").ClickAsync();
        await Expect(page.Dialog).ToContainTextAsync("has changed since revision");
        await page.Button("Discard it").ClickAsync();
        await page.Button("Cancel").ClickAsync();

        var (asked, mayAnswer) = (0, new TaskCompletionSource());
        await page.Page.RouteAsync("**/v1/values/delete*", async route =>
        {
            asked++;
            await mayAnswer.Task;
            await route.ContinueAsync();
        });
        await page.Button("Delete…").DblClickAsync();
        await page.Link("Collection {billing}/orders").ClickAsync();
        await page.Page.RunAndWaitForRequestFinishedAsync(
            () => Task.FromResult(mayAnswer.TrySetResult()), new() { Predicate = one => one.Method == "POST" });

        await page.Button("Add a value…").ClickAsync();
        await page.Dialog.GetByLabel("ID", new() { Exact = true }).FillAsync("41");
        await editor.FillAsync(edited);
        await page.Button("Continue").ClickAsync();
        await Expect(page.Dialog).ToContainTextAsync("A value with this ID exists");
        Assert.Equal(1, asked);
    }

    private static async Task OrderAsync(RunningShop shop)
    {
        await shop.UntilAsync("GET health", "Healthy");
        foreach (var (order, lines, customer) in new[] { (41, 1, "dave miller"), (42, 12, "dave miller"),
            (43, 2, "erin") })
        {
            foreach (var line in Enumerable.Range(1, lines))
            {
                await shop.UntilAsync($"PUT orders/{order}/{line}/book");
            }

            await shop.UntilAsync($"POST orders/{order}/checkout/{customer}");
        }

        await shop.UntilAsync("GET customers/erin/orders", "43");
        await shop.UntilAsync("GET store/v1/events?id=order-42", "[{\"sequenceNr\":11");
    }

    private static async Task ImportAsync(ConsolePage page, string file, string plan)
    {
        await page.Button("Import an entity…").ClickAsync();
        await page.Field("Export file").SetInputFilesAsync(file);
        await page.Button("Continue").ClickAsync();
        await ConfirmAsync(page, plan, "Import");
    }

    private static async Task ConfirmAsync(ConsolePage page, string plan, string action)
    {
        await Expect(page.Dialog.Last).ToContainTextAsync(plan);
        await page.Button(action).ClickAsync();
        await Expect(page.Dialog).ToHaveCountAsync(0);
    }

    /// <summary>Renews the manual's screenshot if SKV_SCREENSHOT has its path.</summary>
    private static async Task KeepPictureAsync(ConsolePage page)
    {
        if (Environment.GetEnvironmentVariable("SKV_SCREENSHOT") is { } path)
        {
            await page.Page.ScreenshotAsync(new() { Path = path, FullPage = true });
        }
    }
}
