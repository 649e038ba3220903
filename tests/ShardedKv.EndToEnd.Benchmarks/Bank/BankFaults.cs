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

    private readonly SortedDictionary<string, int> _done = new(StringComparer.Ordinal);

    /// <summary>How long a node may take to be ready again after a fault.</summary>
    public TimeSpan BackMax { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>A node that is never killed, or null if any may be.</summary>
    public BankNode? Survivor { get; init; }

    /// <summary>Ends the wait for nodes to be ready again.</summary>
    public CancellationToken Abandoned { get; init; }

    /// <summary>What is on.</summary>
    public string Now { get; private set; } = "no fault";

    /// <summary>The kind of fault that is on or that nodes are recovering from; null: none.</summary>
    public string? Kind { get; private set; }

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
                    < 4 => KillAsync(time / 2, end),
                    < 6 => SuspendAsync(time, end),
                    < 9 => CutOffAsync(time, end),
                    _ => DoAsync("suspended for a moment", Some(3), node => node.Signal(Signals.Stop), random.Next(MomentMillisecondsMax), node => node.Signal(Signals.Continue), end),
                });
            }
        }
    }

    public Task KillAsync(int milliseconds, CancellationToken end) => DoAsync(
        "killed", Some(1, except: Survivor), node => node.Signal(Signals.Kill), milliseconds,
        node => node.Start(), end);

    public Task SuspendAsync(int milliseconds, CancellationToken end) => DoAsync(
        "suspended", Some(1), node => node.Signal(Signals.Stop), milliseconds,
        node => node.Signal(Signals.Continue), end);

    public Task CutOffAsync(int milliseconds, CancellationToken end) => DoAsync(
        "cut off", Some(1), node => TestNetwork.Cut(node.Number), milliseconds,
        node => TestNetwork.Heal(node.Number), end);

    /// <summary>One or two nodes lose the others, while clients still reach all.</summary>
    public Task PartitionAsync(int milliseconds, CancellationToken end)
    {
        var minority = Some(random.Next(1, 3));
        var majority = nodes.Except(minority).ToList();
        return DoAsync(
            "partitioned",
            minority,
            node => majority.ForEach(other => TestNetwork.Separate(node.Number, other.Number)),
            milliseconds,
            node => majority.ForEach(other => TestNetwork.Reconnect(node.Number, other.Number)),
            end);
    }

    /// <summary>The packets between two nodes are silently dropped, in one direction or in both.</summary>
    public Task BreakLinkAsync(bool bothWays, int milliseconds, CancellationToken end)
    {
        var ends = Some(2);
        return DoAsync(
            bothWays ? "link broken" : "link broken one way",
            bothWays ? ends : ends[..1],
            node => TestNetwork.DropFrom(ends.Single(other => other != node).Number, node.Number),
            milliseconds,
            node => TestNetwork.DropNothing(node.Number),
            end);
    }

    private BankNode[] Some(int count, BankNode? except = null)
    {
        var some = nodes.Where(node => node != except).ToArray();
        random.Shuffle(some);
        return some[..count];
    }

    private async Task DoAsync(string kind, BankNode[] away, Action<BankNode> begin, int milliseconds, Action<BankNode> finish, CancellationToken end)
    {
        var names = string.Join(", ", away.Select(node => $"{node}"));
        (Now, Kind) = ($"{names} {kind}", kind);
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
                await node.IsReadyAsync(Abandoned).WaitAsync(BackMax, Abandoned);
            }
            catch (TimeoutException)
            {
                story.DidNotHold($"{node} was not ready {BackMax.TotalSeconds:0} s after it was {kind}");
            }
        }));
        story.Note(string.Create(CultureInfo.InvariantCulture, $"{names} ready after {Stopwatch.GetElapsedTime(since).TotalSeconds:0.0} s"));
        _done[kind] = _done.GetValueOrDefault(kind) + 1;
        (Now, Kind) = ("no fault", null);
    }
}
