using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Peers;
using ShardedKv.Persistence;
using static ShardedKv.EndToEnd.Benchmarks.Jobs.JobNodes;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Measures a queue of reminders at one of three embedded nodes.</summary>
internal sealed class RemindersMeasurement(ActorSystem system, TextWriter output)
{
    public const string Usage = """
        reminders [waiting]
        On three embedded nodes: what a million (or so many) waiting reminders cost while idle, beside a second cluster
        that has ten, and the delay when 2,000 fall due each second.
        """;

    /// <summary>Runs the second cluster, until its standard input closes.</summary>
    public const string ControlCommand = "ten-reminders";

    private const string ControlIsReady = "ready";
    private const int DuePerSecond = 2_000;
    private const int Rounds = 5;
    private const int RoundSeconds = 20;
    private const int SetsAtOnce = 200;

    private readonly IKvStore _store = ShardedKvExtension.Get(system).Store.WithTimeout(TimeSpan.FromMinutes(1));
    private readonly KvReminders _reminders = new(system, "load");
    private readonly ConcurrentQueue<double> _delays = new();

    public async Task RunControlAsync()
    {
        await FillAsync(10);
        await output.WriteLineAsync(ControlIsReady);
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
    }

    public async Task MeasureAsync(int waiting)
    {
        await FillAsync(waiting);
        await CompareIdleAsync();

        var first = DateTimeOffset.UtcNow.AddMinutes(1);
        await SetAsync("due", Rounds * RoundSeconds * DuePerSecond, number => DueAt(first, number));
        await output.WriteLineAsync($"The first falls due in {(first - DateTimeOffset.UtcNow).TotalSeconds:0} s.");
        await ReportDelaysAsync("Set beforehand", Rounds);
        await SetAndDeliverAsync("Set meanwhile", Rounds);
    }

    private static DateTimeOffset DueAt(DateTimeOffset first, int number) =>
        first.AddSeconds((double)number / DuePerSecond);

    private async Task FillAsync(int waiting)
    {
        _reminders.Start(system.ActorOf(Props.Create(() => new Receiver(_delays))));
        await SetAndDeliverAsync("Warming up", rounds: 1);
        var nextYear = DateTimeOffset.UtcNow.AddYears(1);
        var rate = await RateAsync(waiting, () => SetAsync("waiting", waiting, number => nextYear.AddSeconds(number)));
        await output.WriteLineAsync($"{waiting:N0} waiting, set at {rate}; {Memory}");
    }

    /// <summary>Both clusters are measured in the same seconds, because the machine's noise varies more.</summary>
    private async Task CompareIdleAsync()
    {
        using var control = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, [ControlCommand])
        { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        while ((await control.StandardOutput.ReadLineAsync() ?? throw new IOException("The second cluster has ended."))
            is var line and not ControlIsReady)
        {
            await output.WriteLineAsync($"Second cluster: {line}");
        }

        double Used(int process) => ProcessCosts.Of(process).Microseconds / 1e5;
        await Task.Delay(TimeSpan.FromSeconds(2 * RoundSeconds));
        for (var round = 0; round < Rounds; round++)
        {
            var (both, ten) = (Used(Environment.ProcessId), Used(control.Id));
            await Task.Delay(TimeSpan.FromSeconds(10));
            (both, ten) = (Used(Environment.ProcessId) - both, Used(control.Id) - ten);
            await output.WriteLineAsync(
                $"Idle: {both - ten:0.0} % of a core, and {ten:0.0} % with ten: {(both - ten) / ten:0.00} times");
        }

        control.StandardInput.Close();
        await control.StandardOutput.ReadToEndAsync();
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
    private Task SetAndDeliverAsync(string title, int rounds)
    {
        var began = DateTimeOffset.UtcNow;
        var setting = ForAsync(10 * RoundSeconds * rounds, callers: 4, async tenth =>
        {
            var now = began.AddSeconds(tenth / 10.0);
            await Task.Delay(Math.Max(0, (int)(now - DateTimeOffset.UtcNow).TotalMilliseconds));
            await SetAsync($"due/{tenth}", DuePerSecond / 10, number => DueAt(now.AddSeconds(5), number));
        });
        return Task.WhenAll(setting, ReportDelaysAsync(title, rounds));
    }

    private async Task ReportDelaysAsync(string title, int rounds)
    {
        while (_delays.Count < rounds * RoundSeconds * DuePerSecond)
        {
            await Task.Delay(100);
        }

        double[] sorted = [.. _delays.Order()];
        var ofRounds = string.Join(", ", _delays.Chunk(RoundSeconds * DuePerSecond)
            .Select(round => $"{round.Order().ElementAt(round.Length * 99 / 100):0}"));
        _delays.Clear();
        await output.WriteLineAsync(
            $"{title}: delays of {sorted.Length:N0} in ms: least {sorted[0]:0.0}, "
            + $"median {sorted[sorted.Length / 2]:0}, p99 {sorted[sorted.Length * 99 / 100]:0} "
            + $"({ofRounds} in rounds of {RoundSeconds} s), most {sorted[^1]:0}; {Memory}");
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
