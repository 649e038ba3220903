using System.Diagnostics;
using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Takes one node away after the other, each until it is ready again; now and then several for a moment.</summary>
internal sealed class BankFaults(BankNode[] nodes, Outages outages, Random random, Story story)
{
    private const int MomentMillisecondsMax = 1_000;

    // Processes that have just started compile more than they serve.
    private const int WarmupMilliseconds = 10_000;

    private static readonly TimeSpan BackMax = TimeSpan.FromSeconds(60);

    private readonly SortedDictionary<string, int> _done = new(StringComparer.Ordinal);

    /// <summary>What is on.</summary>
    public string Now { get; private set; } = "no fault";

    public string Summary => string.Join(", ", _done.Select(kind => $"{kind.Value} {kind.Key}"));

    /// <summary>Until it is told to stop. Then all nodes are there.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        await Pauses.PassAsync(WarmupMilliseconds, end);
        while (!end.IsCancellationRequested)
        {
            if (await Pauses.PassAsync(random.Next(500, 5_000), end))
            {
                var time = random.Next(1_000, 10_000);
                await (random.Next(10) switch
                {
                    < 4 => DoAsync("killed", Some(1), node => node.Signal(Signals.Kill), time / 2, node => node.Start(), end),
                    < 6 => DoAsync("suspended", Some(1), node => node.Signal(Signals.Stop), time, node => node.Signal(Signals.Continue), end),
                    < 9 => DoAsync("cut off", Some(1), node => TestNetwork.Cut(node.Number), time, node => TestNetwork.Heal(node.Number), end),
                    _ => DoAsync("suspended for a moment", Some(3), node => node.Signal(Signals.Stop), random.Next(MomentMillisecondsMax), node => node.Signal(Signals.Continue), end),
                });
            }
        }
    }

    private BankNode[] Some(int count)
    {
        var some = nodes.ToArray();
        random.Shuffle(some);
        return some[..count];
    }

    private async Task DoAsync(string kind, BankNode[] away, Action<BankNode> begin, int milliseconds, Action<BankNode> finish, CancellationToken end)
    {
        var names = string.Join(", ", away.Select(node => $"{node}"));
        Now = $"{names} {kind}";
        story.Note(Now);
        foreach (var node in away)
        {
            outages.Leave(node.Number);
            begin(node);
        }

        await Pauses.PassAsync(milliseconds, end);
        foreach (var node in away)
        {
            finish(node);
            outages.Return(node.Number);
        }

        story.Note($"{names} may come back");
        Now = $"{names} back after being {kind}";
        var since = Stopwatch.GetTimestamp();
        await Task.WhenAll(away.Select(async node =>
        {
            try
            {
                await node.IsReadyAsync().WaitAsync(BackMax);
            }
            catch (TimeoutException)
            {
                story.DidNotHold($"{node} was not ready {BackMax.TotalSeconds:0} s after it was {kind}");
            }
        }));
        story.Note(string.Create(CultureInfo.InvariantCulture, $"{names} ready after {Stopwatch.GetElapsedTime(since).TotalSeconds:0.0} s"));
        _done[kind] = _done.GetValueOrDefault(kind) + 1;
        Now = "no fault";
    }
}
