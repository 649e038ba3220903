using System.Collections.Concurrent;
using System.Net;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>Each change of a key meets another client's write, a lost answer, a slow node and a double click.</summary>
[Collection(nameof(BackedUpCluster))]
public sealed class KeyChangeTests(BackedUpCluster console)
{
    private const string Changes = "**/v1/transaction";

    private readonly string _key = $"change/{Guid.NewGuid():n}";

    public static TheoryData<string> Actions => ["Save", "Delete", "Set", "Create"];

    [SkippableTheory, MemberData(nameof(Actions))]
    public async Task It_leaves_a_value_that_its_user_has_not_seen(string action)
    {
        await using var page = await PrepareAsync(action);
        await page.Page.RouteAsync(Changes, async route =>
        {
            await console.PutAsync(_key, "theirs");
            await route.ContinueAsync();
        });

        await page.Button(action).ClickAsync();

        await page.SaysAsync(action == "Create" ? "This key exists" : "has changed meanwhile");
        Assert.Equal("theirs", await StateAsync());
    }

    [SkippableTheory, MemberData(nameof(Actions))]
    public async Task It_is_done_once_after_a_double_click_and_a_lost_answer(string action)
    {
        await using var page = await PrepareAsync(action);
        var names = new ConcurrentQueue<string?>();
        await page.Page.RouteAsync(Changes, async route =>
        {
            names.Enqueue(await route.Request.HeaderValueAsync("Idempotency-Key"));
            await (names.Count == 1 ? LoseAnswerAsync(route) : route.ContinueAsync());
        });

        await page.Button(action).DblClickAsync();

        await Expect(page.Button(action)).ToHaveCountAsync(0);
        Assert.Equal(action switch { "Delete" => "absent", "Set" => "old, expiring", _ => "mine" }, await StateAsync());
        Assert.Equal((2, 1), (names.Count, names.Distinct().Count()));
    }

    [SkippableTheory, MemberData(nameof(Actions))]
    public async Task Cancel_ends_its_retries_and_says_that_it_may_have_happened(string action)
    {
        await using var page = await PrepareAsync(action);
        var (before, sent) = (await StateAsync(), new TaskCompletionSource());
        await page.Page.RouteAsync(Changes, async route =>
        {
            await route.AbortAsync();
            sent.TrySetResult();
        });
        await page.Button(action).ClickAsync();
        await sent.Task;

        await page.Button("Cancel").ClickAsync();
        await page.Page.UnrouteAllAsync();

        await page.SaysAsync("may have been applied");
        await Task.Delay(TimeSpan.FromSeconds(1.5));
        Assert.Equal(before, await StateAsync());
    }

    [SkippableFact]
    public async Task A_save_at_a_slow_node_takes_no_more_text_and_keeps_the_stored_expiry()
    {
        await using var page = await console.OpenAsync("n1", $"#keys?key={_key}");
        await console.PutAsync(_key, "old", "?expires-after=1h");
        await page.Button("Edit").ClickAsync();
        await page.Field("Value").FillAsync("mine");
        var mayAnswer = new TaskCompletionSource();
        await page.Page.RouteAsync(Changes, async route =>
        {
            await mayAnswer.Task;
            await route.ContinueAsync();
        });

        // By the page's clock the key has expired, as it seems to after an outage.
        await page.Page.EvaluateAsync("() => { const now = Date.now; Date.now = () => now() + 7200e3; }");
        await page.Button("Save").ClickAsync();
        await Expect(page.Field("Value")).Not.ToBeEditableAsync();
        mayAnswer.SetResult();

        await Expect(page.Button("Edit")).ToBeVisibleAsync();
        await page.SaysAsync("expires in 60 minutes");
        Assert.Equal("mine, expiring", await StateAsync());
    }

    private static async Task LoseAnswerAsync(IRoute route)
    {
        await route.FetchAsync();
        await route.AbortAsync();
    }

    /// <summary>Only the button of the action is left to press.</summary>
    private async Task<ConsolePage> PrepareAsync(string action)
    {
        var page = await console.OpenAsync("n1", action == "Create" ? $"#keys?prefix={_key}" : $"#keys?key={_key}");
        await (action == "Create" ? Task.CompletedTask : console.PutAsync(_key, "old"));
        await page.Button(action switch { "Save" => "Edit", "Delete" => "Delete…", "Set" => "Expiry…", _ => "New key…" })
            .ClickAsync();
        await (action switch
        {
            "Set" => page.Field("Time").FillAsync("30"),
            "Delete" => Task.CompletedTask,
            _ => page.Page.Locator("textarea").FillAsync("mine"),
        });
        return page;
    }

    private async Task<string> StateAsync()
    {
        using var answer = await console.Http.GetAsync(console.AddressOf("n3", _key));
        return answer.StatusCode == HttpStatusCode.NotFound
            ? "absent"
            : await answer.Content.ReadAsStringAsync() + (answer.Headers.Contains("Expires-In") ? ", expiring" : "");
    }
}
