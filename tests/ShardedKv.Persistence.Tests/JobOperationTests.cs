using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ShardedKv.Client;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>Reminders, projections and collections with real nodes, as their operators meet them.</summary>
[Trait("Category", "Long")]
public sealed class JobOperationTests : DoubleSpec
{
    private readonly ReminderInbox _inbox = new();

    [Fact]
    public async Task Failures_show_in_skv_and_the_metrics_and_a_restore_mixes_neither_collections_nor_jobs()
    {
        using var folder = new TestFolder();
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses));
        var index = new KvIndex<int, int>("value", value => value);
        var numbers = new KvCollection<int>("numbers", index);
        await client.TransactAsync(attempt =>
            Task.WhenAll(Enumerable.Range(0, 150).Select(number => numbers.PutAsync(attempt, $"{number}", number))));
        Assert.Equal(150, await numbers.FindAsync(client, index.All()).CountAsync());
        Assert.Matches("collection 'numbers'", await RefusedRestoreAsync("without jobs"));

        var queue = _inbox.Start(Start(store: client), new() { AttemptsMax = 1 });
        await queue.SetAsync("bad\u001b", "m", KvSchedule.After(TimeSpan.Zero));
        await _inbox.AnswerAsync(new FormatException("no card"));
        await Task.WhenAll(Enumerable.Range(0, 7).Select(number =>
            new KvReminders(System, $"q{number}").SetAsync("later", "m", KvSchedule.Cron("@yearly"))));
        var journal = new JournalDriver(System, "a");
        await journal.Write(journal.Event(1));
        Queries.Projections.Start(new KvProjection("stuck", null, (_, _) => throw new FormatException("odd event")));
        await UntilPositiveAsync("reminders.failed q", "projection.failing stuck", "projection.lag stuck");

        Assert.Matches(@"stuck +failing +0 +[1-9].*odd event", await SkvAsync(0, "projections"));
        Assert.Matches(@"(?s)(later +waiting.*){7}bad\\\w+ +failed.*no card", await SkvAsync(0, "reminders"));
        Assert.Equal("1\n", await SkvAsync(0, "retry-reminders", "q"));
        Assert.Equal("bad\u001b", (await _inbox.AnswerAsync()).Name);
        await SkvAsync(0, "cancel-reminder", "q1", "--name", "later");
        await SkvAsync(1, "cancel-reminder", "q1", "--name", "later");

        Assert.Matches("projections and reminders would be mixed", await RefusedRestoreAsync("with jobs"));

        async Task<string> RefusedRestoreAsync(string name)
        {
            await SkvAsync(0, "backup", "--out", folder.Sub(name));
            return await SkvAsync(3, "restore", "--from", folder.Sub(name), "--overwrite");
        }

        async Task<string> SkvAsync(int expected, params string[] arguments)
        {
            var (code, output, errors) =
                await SkvProcess.RunAsync([.. arguments, "-a", cluster.Addresses[0].Authority]);
            Assert.True(code == expected, errors);
            return output + errors;
        }
    }

    private static async Task UntilPositiveAsync(params string[] series)
    {
        var values = new ConcurrentDictionary<string, double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter is { Name: "ShardedKv", Tags: null })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((of, value, tags, _) =>
            values[$"{of.Name} {tags[^1].Value}"] = value);
        listener.Start();
        await UntilAsync(() =>
        {
            listener.RecordObservableInstruments();
            return Task.FromResult(series.All(name => values.GetValueOrDefault($"shardedkv.{name}") > 0));
        });
    }
}
