using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>The key tree, the largest keys, locks, and text that cannot be seen.</summary>
[Collection(nameof(BackedUpCluster))]
public sealed class KeyPageTests(BackedUpCluster console)
{
    [SkippableFact]
    public async Task The_tree_sums_up_prefixes_and_says_what_it_has_not_counted()
    {
        await using var page = await console.OpenAsync("n1");
        await PutAllAsync(Enumerable.Range(0, 600).Select(number => $"tree/big/a/{number}"));
        await PutAllAsync(Enumerable.Range(0, 600).Select(number => $"tree/big/b/{number}"));
        await PutAllAsync(Enumerable.Range(10, 40).Select(number => $"tree/small{number}:key"));
        await console.PutAsync("tree/small10:soon", "12345", "?expires-after=3h");

        await page.Page.GotoAsync($"{page.Node}console/#keys?prefix=tree/");

        var tree = page.Region("Key tree");
        await Expect(tree).ToContainTextAsync("This level is cut off.");
        await Expect(CellsOf("big/").First).ToHaveTextAsync("at least 1,000");
        await Expect(CellsOf("small10:")).ToHaveTextAsync(["2", "6 bytes", "1"]);
        await page.Button("Load more").ClickAsync();
        await page.Button("Prefixes below tree/big/").ClickAsync();
        await Expect(CellsOf("Total")).ToHaveTextAsync(["1,241", "1.2 KiB", "1"]);
        await page.Link("small10:").ClickAsync();
        await Expect(page.Row("tree/small10:soon")).ToContainTextAsync("5 bytesin 3 hours");

        ILocator CellsOf(string name) => tree.Locator("tr", new() { HasText = name }).Locator("td");
    }

    [SkippableFact]
    public async Task An_edit_outlives_a_visit_to_another_view_and_the_expiry_dialog_shows_the_time_left()
    {
        await using var page = await console.OpenAsync("n1", "#keys?key=draft");
        await console.PutAsync("draft", "old", "?expires-after=50h");
        await page.Button("Edit").ClickAsync();
        await page.Field("Value").FillAsync("new");

        await page.Link("Locks").ClickAsync();
        await Expect(page.Page).ToHaveTitleAsync("Locks · n1 · ShardedKv");
        await page.Page.GoBackAsync();

        await Expect(page.Field("Value")).ToHaveValueAsync("new");
        await page.Button("Save").ClickAsync();
        await Expect(page.Button("Edit")).ToBeFocusedAsync();
        await page.Button("Expiry…").ClickAsync();
        await Expect(page.Field("after")).ToBeCheckedAsync();
        await page.Button("Set").ClickAsync();
        await Expect(page.Dialog).ToContainTextAsync("Enter a time");
        await Expect(page.Dialog).ToContainTextAsync("It now expires in 2 days.");
    }

    [SkippableFact]
    public async Task The_largest_keys_are_searched_only_on_demand_and_with_the_pause_that_the_node_asks_for()
    {
        await using var page = await console.OpenAsync("n1");
        await console.PutAsync("size/a", "first page");
        await console.PutAsync("size/b", new string('x', 2048));
        var times = new List<long>();
        await page.Page.RouteAsync("**/v1/largest-keys*", route =>
        {
            const string First =
                """{"keys":[{"key":"size/a","shard":0,"bytes":10}],"next64":"c2l6ZS9h","pauseMs":600}""";
            times.Add(TimeProvider.System.GetTimestamp());
            return times.Count == 1 ? route.FulfillAsync(new() { Body = First }) : route.ContinueAsync();
        });
        await page.Page.GotoAsync($"{page.Node}console/#top?prefix=size/");
        await Expect(page.Button("Find the largest keys")).ToBeVisibleAsync();
        Assert.Empty(times);

        await page.Button("Find the largest keys").ClickAsync();

        await page.SaysAsync("All keys were examined");
        await Expect(page.Region("Largest keys").GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["size/b", "size/a"]);
        Assert.True(TimeProvider.System.GetElapsedTime(times[0], times[1]) >= TimeSpan.FromMilliseconds(600));
    }

    [SkippableFact]
    public async Task A_broken_lock_stays_with_its_holder_unless_it_is_passed_on_at_once()
    {
        const string Acquire = """{"op":"acquire","lock":"job\u202e1","holder":"web\u200b3","expiresAfterMs":600000}""";
        await using var page = await console.OpenAsync("n1", width: 360);
        var token = $"{(await console.PostAsync("lock", Acquire))["token"]}";
        await page.Page.GotoAsync($"{page.Node}console/#locks?prefix=job");
        await Expect(page.Main.Locator("tbody"))
            .ToContainTextAsync(new Regex(@"job‹U\+202E›1Holder web‹U\+200B›3.*minutesWaiting nobody"));
        Assert.Equal(360, await page.Page.EvaluateAsync<int>("document.documentElement.scrollWidth"));

        await page.Button("Break…").ClickAsync();
        await page.Button("Break").ClickAsync();
        await page.SaysAsync("The lock is broken, and passes on within");
        var listed = (await console.GetAsync("locks?prefix=job"))["locks"]![0]!;
        Assert.Equal((token, true), ($"{listed["token"]}", (bool)listed["broken"]!));

        await page.Button("Break…").ClickAsync();
        await page.Field("At once").CheckAsync();
        await page.Button("Break").ClickAsync();
        await page.SaysAsync("No lock with this prefix is held.");
    }

    [SkippableFact]
    public async Task What_cannot_be_seen_is_marked_and_repeated_members_are_kept()
    {
        await using var page = await console.OpenAsync("n1");
        await PutAllAsync(["see/a", "see/a ", "see/a  b", "see/a b", "see/" + new string('z', 4092)]);
        await console.PutAsync("see/pay", "pay \u202e0001\u202c to 👩\u200d💻");
        await console.PutAsync("see/twice", """{"a":"x","a":"y","1":12345678901234567890}""");

        await page.Page.GotoAsync($"{page.Node}console/#keys?prefix=see/");

        var cut = $"see/{new string('z', 56)}… 4.0 KiB in all …{new string('z', 30)}";
        await Expect(page.Region("Keys found").GetByRole(AriaRole.Link))
            .ToHaveTextAsync(["see/a", "see/a␣", "see/a␣␣b", "see/a b", "see/pay", "see/twice", cut]);
        await Expect(page.Row("see/pay")).ToContainTextAsync("pay ‹U+202E›0001‹U+202C› to");
        await page.Link("see/pay").ClickAsync();
        await Expect(page.Field("Value")).ToHaveTextAsync("pay ‹U+202E›0001‹U+202C› to 👩\u200d💻");
        await page.Link("see/twice").ClickAsync();
        await Expect(page.Field("Value")).ToHaveTextAsync("""{ "a": "x", "a": "y", "1": 12345678901234567890 }""");
    }

    private async Task PutAllAsync(IEnumerable<string> keys) =>
        await console.PostAsync("put-many", JsonSerializer.Serialize(keys.Select(key => new { key, value = "1" })));
}
