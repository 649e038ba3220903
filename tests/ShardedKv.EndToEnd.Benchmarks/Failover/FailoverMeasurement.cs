using System.Diagnostics;
using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Failover;

/// <summary>How soon the shop's entities and a singleton answer again after a member is lost.</summary>
internal sealed class FailoverMeasurement(ProbedShops shops, FailoverOptions options, TextWriter output, TextWriter progress)
{
    private const string Kill = "kill -9";
    private const string KillOldest = "kill -9 of the oldest member";
    private const string KillLeader = "kill -9 of the meta group's leader";
    private const string Pause = "pause of 50 s";
    private const string Partition = "partition";
    private const string Deaf = "one-way partition, incoming";
    private const string Mute = "one-way partition, outgoing";

    /// <summary>A pause takes as long as four other faults, so only every third cycle has one.</summary>
    private static readonly string[] Cycle = [Kill, KillOldest, KillLeader, Partition, Deaf, Mute];
    private static readonly string[] Faults = [Pause, .. Cycle, .. Cycle, .. Cycle];

    private static readonly TimeSpan PauseTime = TimeSpan.FromSeconds(50);
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>A member that is cut off may serve until its lease has run out. This is the default timeout.</summary>
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(2.5);

    public static async Task<int> RunAsync(FailoverOptions options, TextWriter output, TextWriter progress)
    {
        using var temporary = new TestFolder(Environment.CurrentDirectory);
        using var network = new TestNetwork(options.Members);
        using var shops = new ProbedShops(options, Directory.CreateDirectory(options.Directory ?? temporary.Path).FullName);
        shops.Numbers.ToList().ForEach(member => shops[member].Start());
        await shops.WhenWholeAsync();
        var measurement = new FailoverMeasurement(shops, options, output, progress);
        await VisitAsync(shops.VisitorsAt(1, round: 0), () => Task.Delay(WarmUp));
        return await (options.Saturated is { } time ? measurement.SaturateAsync(time) : measurement.MeasureAsync()) ? 0 : 1;
    }

    private static async Task VisitAsync(Visitor[] visitors, Func<Task> meanwhile)
    {
        using var end = new CancellationTokenSource();
        var visits = Task.WhenAll(visitors.Select(visitor => visitor.RunAsync(end.Token)));
        await meanwhile();
        await end.CancelAsync();
        await visits;
    }

    /// <summary>Waits until each visitor has had an answer to a request that it sent after a timestamp.</summary>
    private static async Task WhenAnsweredAsync(Visitor[] visitors, long since)
    {
        while (visitors.FirstOrDefault(visitor => visitor.AnswersTo(since) == 0) is { } waiting)
        {
            if (Stopwatch.GetElapsedTime(since) > Patience)
            {
                throw new TimeoutException($"{waiting.Target} gives no answer.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }

    private static long After(long timestamp, TimeSpan time) => timestamp + (long)(time.TotalSeconds * Stopwatch.Frequency);

    private static string Row(string name, Outcome[] outcomes)
    {
        var gaps = outcomes.Select(outcome => Math.Max(outcome.Entities, outcome.Singleton)).Order().ToArray();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {gaps.Length} | {gaps[gaps.Length / 2]:0.0} | {outcomes.Max(outcome => outcome.Entities):0.0} "
            + $"| {outcomes.Max(outcome => outcome.Singleton):0.0} | {outcomes.Sum(outcome => outcome.LateWrites)} "
            + $"| {outcomes.Sum(outcome => outcome.MinorityAnswers)} |");
    }

    private async Task<bool> MeasureAsync()
    {
        List<Outcome> outcomes = [];
        for (var round = 1; round <= options.Faults; round++)
        {
            outcomes.Add(await MeasureAsync(Faults[(round - 1) % Faults.Length], round));
            shops.WriteLogs();
            await progress.WriteLineAsync($"{DateTime.Now:T} {outcomes[^1]}");
        }

        await output.WriteLineAsync(
            "| Fault | Count | Median, s | Slowest entity, s | Slowest singleton, s | Late writes | Answers of the minority |");
        foreach (var kind in outcomes.GroupBy(outcome => outcome.Fault))
        {
            await output.WriteLineAsync(Row(kind.Key, [.. kind]));
        }

        await output.WriteLineAsync(Row("all", [.. outcomes]));
        return options.UsesResolver || outcomes.All(outcome => outcome is { LateWrites: 0, MinorityAnswers: 0 });
    }

    private async Task<Outcome> MeasureAsync(string fault, int round)
    {
        var victim = fault switch
        {
            KillOldest => await ProbedShops.OldestAsync(),
            KillLeader => await ProbedShops.MetaLeaderAsync(),
            _ => Random.Shared.Next(options.Members) + 1,
        };

        // The victim has visitors too, so that it has writes on their way.
        var (visitors, minority) = (shops.VisitorsAt((victim % options.Members) + 1, round), shops.VisitorsAt(victim, round));
        var (began, over) = (0L, 0L);
        await VisitAsync([.. visitors, .. minority], async () =>
        {
            await Task.Delay(Settling);
            await WhenAnsweredAsync(visitors, Stopwatch.GetTimestamp());
            began = Stopwatch.GetTimestamp();
            var repair = await BeginAsync(fault, victim);
            await WhenAnsweredAsync(visitors, After(began, LeaseTime + TimeSpan.FromSeconds(1)));
            if (fault == Pause && PauseTime - Stopwatch.GetElapsedTime(began) is { Ticks: > 0 } left)
            {
                await Task.Delay(left);
            }

            over = Stopwatch.GetTimestamp();
            repair();
        });

        await shops.WhenWholeAsync();
        var gaps = visitors.Select(visitor => Math.Round(visitor.LongestGap(began, over).TotalSeconds, 2)).ToArray();
        return new Outcome(
            fault, victim, gaps.Skip(1).Max(), gaps[0], await ProbedShops.LateWritesAsync(round),
            minority.Sum(visitor => visitor.AnswersTo(After(began, LeaseTime), over)),
            visitors[Array.IndexOf(gaps, gaps.Max())].Target.AbsolutePath);
    }

    /// <returns>The action that ends the fault.</returns>
    private async Task<Action> BeginAsync(string fault, int victim)
    {
        var shop = shops[victim];
        switch (fault)
        {
            case Pause:
                shop.Signal(Signals.Stop);
                return () => shop.Signal(Signals.Continue);
            case Partition or Deaf or Mute:
                TestNetwork.Drop(victim, incoming: fault != Mute, outgoing: fault != Deaf);
                return () => TestNetwork.DropNothing(victim);
            default:
                await shop.EndAsync(Signals.Kill);
                return shop.Start;
        }
    }

    private async Task<bool> SaturateAsync(TimeSpan time)
    {
        var began = Stopwatch.GetTimestamp();
        var threads = Enumerable.Range(0, options.Threads).Select(_ => new Thread(() =>
        {
            while (Stopwatch.GetElapsedTime(began) < time)
            {
            }
        })).ToList();
        threads.ForEach(thread => thread.Start());

        // A probe's log would outgrow a value.
        for (var round = 1; time - Stopwatch.GetElapsedTime(began) is { Ticks: > 0 } left; round++)
        {
            await VisitAsync(shops.VisitorsAt((round % options.Members) + 1, round), () => Task.Delay(left < Patience ? left : Patience));
            await progress.WriteLineAsync($"{DateTime.Now:T} {Summary()}");
        }

        await output.WriteLineAsync($"In {time.TotalMinutes} minutes: {Summary()}");
        return shops.CountLines("was declared dead") == 0;

        string Summary() => $"{shops.CountLines("was declared dead")} log lines report a dead member, and "
            + $"{shops.CountLines("Requests from this process are refused")} report a lease that ran out.";
    }

    /// <param name="Entities">The longest time without an answer from any entity, in seconds.</param>
    private sealed record Outcome(
        string Fault, int Victim, double Entities, double Singleton, int LateWrites, int MinorityAnswers, string Slowest);
}
