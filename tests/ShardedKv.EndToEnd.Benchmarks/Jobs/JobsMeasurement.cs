using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Journals;
using ShardedKv.EndToEnd.Benchmarks.Peers;
using ShardedKv.Persistence;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Measures reminders, a projection and a collection at one of three embedded nodes.</summary>
internal sealed class JobsMeasurement(ActorSystem system, TextWriter output)
{
    public const string Usage = """
        jobs [reminders]
        On three embedded nodes: what ten and a million (or so many) waiting reminders cost while idle, the delay of
        2,000 reminders a second, how fast a projection catches up, and the rates of a collection.
        """;

    private const int DuePerSecond = 2_000;
    private const int RoundSeconds = 20;
    private const int SetsAtOnce = 200;

    private readonly IKvStore _store = ShardedKvExtension.Get(system).Store.WithTimeout(TimeSpan.FromMinutes(1));
    private readonly KvReminders _reminders = new(system, "load");
    private readonly ConcurrentQueue<double> _delays = new();

    private static string Memory =>
        $"live heap {GC.GetTotalMemory(forceFullCollection: true) >> 20} MiB here, "
        + $"{ProcessCosts.Of(Environment.ProcessId).Resident >> 20} MiB resident in all three";

    public static async Task RunAsync(int waiting, string folder, TextWriter output)
    {
        var port = FreePorts.Blocks(JournalNode.Nodes).Http;
        var others = Enumerable.Range(2, JournalNode.Nodes - 1)
            .Select(node => Process.Start(
                new ProcessStartInfo(Environment.ProcessPath!, [JournalNode.Command, $"{node}", folder, $"{port}", ""])
                { RedirectStandardInput = true })!)
            .ToList();
        try
        {
            using var host = await JournalNode.StartAsync(1, folder, port, "");
            await new JobsMeasurement(host.Services.GetRequiredService<ActorSystem>(), output).MeasureAsync(waiting);
            await host.StopAsync();
        }
        finally
        {
            others.ForEach(other => other.Kill());
            others.ForEach(other => other.WaitForExit());
        }
    }

    private static async Task<string> RateAsync(int count, Func<Task> work)
    {
        var time = Stopwatch.StartNew();
        await work();
        return $"{count / time.Elapsed.TotalSeconds:N0} a second";
    }

    private static Task ForAsync(int count, int callers, Func<int, Task> call) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = callers }, (number, _) => new(call(number)));

    private async Task MeasureAsync(int waiting)
    {
        await _store.WaitUntilReadyAsync();
        await ProjectAsync();
        await CollectAsync("spread");
        await CollectAsync("{one-shard}");
        await output.WriteLineAsync($"Without a queue: {await IdleAsync()}; {Memory}");
        _reminders.Start(system.ActorOf(Props.Create(() => new Receiver(_delays))));
        var nextYear = DateTimeOffset.UtcNow.AddYears(1);
        await FallDueAsync("Warming up", rounds: 1);
        foreach (var count in new[] { 10, waiting })
        {
            var rate = await RateAsync(count, () => SetAsync("waiting", count, number => nextYear.AddSeconds(number)));
            await output.WriteLineAsync($"{count:N0} waiting, set at {rate}: {await IdleAsync()}; {Memory}");
        }

        await FallDueAsync("2,000 due a second", rounds: 5);
    }

    private static async Task<string> IdleAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(RoundSeconds));
        var shares = new List<string>();
        for (var round = 0; round < 3; round++)
        {
            var before = ProcessCosts.Of(Environment.ProcessId).Microseconds;
            await Task.Delay(TimeSpan.FromSeconds(10));
            shares.Add($"{(ProcessCosts.Of(Environment.ProcessId).Microseconds - before) / 1e5:0.0}");
        }

        return $"{string.Join(", ", shares)} % of a core while idle";
    }

    private Task SetAsync(string prefix, int count, Func<int, DateTimeOffset> dueOf) => ForAsync(
        (count + SetsAtOnce - 1) / SetsAtOnce,
        callers: 4,
        batch => _store.TransactAsync(transaction => Task.WhenAll(
            from number in Enumerable.Range(batch * SetsAtOnce, Math.Min(SetsAtOnce, count - (batch * SetsAtOnce)))
            let due = dueOf(number)
            select _reminders.SetInAsync(
                transaction, $"{prefix}/{number}", new Wake(due.UtcTicks), KvSchedule.At(due)))));

    /// <summary>As many reminders are set each second as fall due, five seconds ahead.</summary>
    private async Task FallDueAsync(string title, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            var began = DateTimeOffset.UtcNow;
            await ForAsync(10 * RoundSeconds, callers: 4, async tenth =>
            {
                var now = began.AddSeconds(tenth / 10.0);
                await Task.Delay(Math.Max(0, (int)(now - DateTimeOffset.UtcNow).TotalMilliseconds));
                await SetAsync($"due/{tenth}", DuePerSecond / 10, one =>
                    now.AddSeconds(5 + ((double)one / DuePerSecond)));
            });
            var setting = DateTimeOffset.UtcNow - began;
            while (_delays.Count < DuePerSecond * RoundSeconds)
            {
                await Task.Delay(100);
            }

            double[] sorted = [.. _delays.Order()];
            _delays.Clear();
            await output.WriteLineAsync(
                $"{title}: {sorted.Length:N0} set in {setting.TotalSeconds:0.0} s; "
                + $"delay in ms: least {sorted[0]:0.0}, median "
                + $"{sorted[sorted.Length / 2]:0}, p99 {sorted[sorted.Length * 99 / 100]:0}, most {sorted[^1]:0}; "
                + Memory);
        }
    }

    private async Task ProjectAsync()
    {
        const int ids = 1_000, events = 300_000;
        await ForAsync(ids, callers: 500, async id =>
        {
            var actor = system.ActorOf(
                Props.Create(() => new LoadActor($"entity-{id}", ShardedKvPersistence.JournalPluginId)));
            for (var number = 1; number <= events / ids; number++)
            {
                await actor.Ask<long>(new LoadActor.PersistOne(), TimeSpan.FromMinutes(1));
            }

            system.Stop(actor);
        });
        var projections = ShardedKvPersistence.Get(system).Projections;
        foreach (var name in new[] { "warm-up", "first", "second", "third" })
        {
            projections.Start(new KvProjection(name, null, async (envelope, transaction) =>
            {
                var key = $"{{{name}}}/{envelope.PersistenceId[^2..]}";
                transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
            }));
            var rate = await RateAsync(events, () => projections.WaitAsync(name, TimeSpan.FromMinutes(5)));
            var counted = await _store.ScanAsync<int>($"{{{name}}}/").Select(entry => entry.Value).SumAsync();
            await output.WriteLineAsync($"Projection, {name}: {counted:N0} of {events:N0} events at {rate}; {Memory}");
        }
    }

    private async Task CollectAsync(string name)
    {
        const int values = 10_000, lookups = 3_000;
        var index = new KvIndex<Wake, long>("tens", value => value.Ticks / 10);
        var first = new KvCollection<Wake>(name, index);
        var later = new KvCollection<Wake>(name, index, new KvIndex<Wake, long>("all", value => value.Ticks));
        var puts = await RateAsync(values, () => ForAsync(values, 16, id => first.PutAsync(_store, $"{id}", new(id))));
        var finds = await RateAsync(lookups, () => ForAsync(
            lookups, 16, async id => await first.FindAsync(_store, index.Is(id % 1_000)).CountAsync()));
        var build = await RateAsync(values, () => later.BuildIndexesAsync(_store));
        await output.WriteLineAsync($"Collection {name}: puts {puts}, lookups of ten {finds}, build {build}");
    }

    private sealed record Wake(long Ticks);

    private sealed class Receiver : ReceiveActor
    {
        public Receiver(ConcurrentQueue<double> delays) => Receive<Wake>(wake =>
        {
            delays.Enqueue(TimeSpan.FromTicks(DateTime.UtcNow.Ticks - wake.Ticks).TotalMilliseconds);
            Sender.Tell(Akka.Done.Instance);
        });
    }
}
