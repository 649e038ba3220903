using System.Net;
using Akka.Actor;
using Akka.Persistence.Journal;
using Microsoft.Playwright;
using ShardedKv.Client;
using ShardedKv.Persistence;
using ShardedKv.Testing.Journals;
using static Microsoft.Playwright.Assertions;

namespace ShardedKv.Console.Tests;

/// <summary>The events that a real journal has written, on their page and through their routes.</summary>
[Collection(nameof(BackedUpCluster))]
public sealed class EventPageTests(BackedUpCluster console)
{
    private const string Plugins = """
        akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
        akka.persistence.journal.plugin = "akka.persistence.journal.sharded-kv"
        """;

    [SkippableFact]
    public async Task An_actors_events_are_found_and_read_in_pages()
    {
        await using var page = await console.OpenAsync("n2", "#events");
        await page.SaysAsync("The store has no journal named \"default\".");
        await WriteAsync();
        await page.Page.ReloadAsync();
        await Expect(page.Main.GetByRole(AriaRole.Rowheader))
            .ToHaveTextAsync(["cart‹U+202E›1", "order-1", "order-2", "order-3"]);

        await page.Link("order-1").ClickAsync();
        await page.SaysAsync("Events 1 to 25 of 30");
        await page.Link("Newer").First.ClickAsync();

        await page.SaysAsync("Events 26 to 30 of 30");
        var events = page.Main.GetByRole(AriaRole.Article);
        await Expect(events).ToContainTextAsync(
            ["e-26", "tag paid<b>‹U+202E›", "ff 0a", "too large to show here", "the first 8.0 KiB of 8.8 KiB€€€"]);
        var first = await console.GetAsync("persistence-ids?prefix=order&limit=2");
        var second = await console.GetAsync($"persistence-ids?prefix=order&limit=2&after={first["next"]}");
        Assert.Equal("order-2", $"{first["next"]}");
        Assert.Equal(
            """{"journalExists":true,"ids":[{"id":"order-3","highestSequenceNr":1}]}""", second.ToJsonString());
        Assert.Equal("""{"events":[]}""", (await console.GetAsync("events?id=nobody")).ToJsonString());
    }

    [SkippableFact]
    public async Task A_malformed_question_about_events_is_refused()
    {
        await using var page = await console.OpenAsync("n1", "#events?journal=a{b}");
        await page.SaysAsync("journal must have 1 to 64 letters");

        foreach (var query in new[] { "", "id=%FF", "id=a&from=0", "id=a&limit=101", $"id={new string('a', 1025)}" })
        {
            using var answer = await console.Http.GetAsync(new Uri(page.Node, $"/v1/events?{query}"));
            Assert.Equal((query, HttpStatusCode.BadRequest), (query, answer.StatusCode));
        }
    }

    [SkippableFact]
    public async Task A_failing_projection_and_failed_and_waiting_reminders_are_shown_as_text()
    {
        await using var page = await console.OpenAsync("n1", "#jobs?journal=jobs");
        await page.SaysAsync("No reminder waits or has failed.");
        using var client = new KvClient(new KvClientOptions(console.Cluster.Addresses));
        var setup = BootstrapSetup.Create().WithConfig(Plugins + "\nakka.persistence.sharded-kv.name = jobs");
        await using var scope = new SystemScope(ActorSystem.Create("shop", setup.And(new KvPersistenceSetup(client))));
        var journal = new JournalDriver(scope.System, "a");
        await journal.Write(journal.Event(1));
        ShardedKvPersistence.Get(scope.System).Projections
            .Start(new KvProjection("sales", null, (_, _) => throw new FormatException("<b>odd</b>")));
        var queue =
            new KvReminders(scope.System, "q", new() { AttemptsMax = 1, AckTimeout = TimeSpan.FromSeconds(0.1) });
        await queue.SetAsync("<i>\u202e", "m", KvSchedule.Every(TimeSpan.FromHours(1), TimeSpan.Zero));
        queue.Start(scope.System.DeadLetters);

        foreach (var words in new[] { "<b>odd</b>", "Failed (1 of 1)", "<i>‹U+202E›", "did not reply", "every 01:00" })
        {
            await page.SaysAsync(words);
        }
    }

    private async Task WriteAsync()
    {
        using var client = new KvClient(new KvClientOptions(console.Cluster.Addresses));
        var setup = BootstrapSetup.Create().WithConfig(Plugins).And(new KvPersistenceSetup(client));
        await using var scope = new SystemScope(ActorSystem.Create("shop", setup));
        foreach (var id in new[] { "order-3", "order-2", "cart\u202e1" })
        {
            var other = new JournalDriver(scope.System, id);
            await other.Write(other.Event(1));
        }

        var order = new JournalDriver(scope.System, "order-1");
        await order.WriteTogether(order.Events(1, 26));
        await order.Write(
            order.Event(27, new Tagged("<b>\u202e"u8.ToArray(), ["paid"])), order.Event(28, new byte[] { 0xFF, 0x0A }));
        await order.Write(order.Event(29, new byte[300 << 10]));
        await order.Write(order.Event(30, System.Text.Encoding.UTF8.GetBytes(new string('€', 3000))));
    }
}
