using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Operations;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Mixed;

namespace ShardedKv.EndToEnd.Benchmarks.Soak;

/// <summary>Goes through all faults, rollouts and operator actions, in a new order each time. A move or a backup runs
/// during each fault. The first node is never restarted, because a restart would hide its leaks.</summary>
internal sealed class SoakSteps : IDisposable
{
    /// <summary>The first hosts are never replaced, so that clients can be given their addresses.</summary>
    public const int LastingHosts = 3;

    private readonly BankNode[] _nodes;
    private readonly string _folder;
    private readonly Story _story;
    private readonly ServerErrors _errors;
    private readonly Random _random;
    private readonly int _pauseMilliseconds;
    private readonly CancellationToken _stop;
    private readonly ClusterOperator _operator;
    private readonly Delays _delays = new();
    private readonly (string Name, Func<Task> Run)[] _steps;
    private readonly SortedDictionary<string, int> _succeeded = new(StringComparer.Ordinal);

    public SoakSteps(
        BankNode[] nodes, string folder, Story story, ServerErrors errors, SoakOptions options, CancellationToken stop)
    {
        var random = new Random(options.Run.Seed);
        _pauseMilliseconds = (int)options.Pause.TotalMilliseconds;
        (_nodes, _folder, _story, _errors, _random, _stop) = (nodes, folder, story, errors, random, stop);
        _operator = new ClusterOperator(nodes, folder, story, stop)
        {
            Patience = SoakRun.Patience,
            PollInterval = TimeSpan.FromSeconds(1),
        };
        var faults = new BankFaults(nodes, new Outages(), new Random(random.Next()), story)
        {
            BackMax = SoakRun.Patience,
            Survivor = nodes[0],
            Abandoned = stop,
        };
        _steps =
        [
            ("kill", () => FaultAsync(faults.KillAsync)),
            ("pause", () => FaultAsync(faults.SuspendAsync)),
            ("cut off", () => FaultAsync(faults.CutOffAsync)),
            ("partition", () => FaultAsync(faults.PartitionAsync)),
            ("broken link", () => FaultAsync((time, end) => faults.BreakLinkAsync(bothWays: true, time, end))),
            ("one-way link", () => FaultAsync((time, end) => faults.BreakLinkAsync(bothWays: false, time, end))),
            ("delay", () => DelayAsync(far: null)),
            ("far node", () => DelayAsync(far: nodes[random.Next(nodes.Length)].Number)),
            ("restarts", RestartAllAsync),
            ("new host", ReplaceHostAsync),
            ("lost disk", LoseDiskAsync),
            ("new group", ReplaceGroupAsync),
        ];
    }

    /// <summary>The step that is under way, or null between steps.</summary>
    public string? Now { get; private set; }

    public int Count { get; private set; }

    public string Summary =>
        "these succeeded: " + string.Join(", ", _succeeded.Select(row => $"{row.Value} {row.Key}"));

    public IEnumerable<string> Omissions =>
        _steps.Where(step => !_succeeded.ContainsKey(step.Name)).Select(step => $"'{step.Name}' never succeeded");

    public async Task RunAsync(CancellationToken end)
    {
        while (true)
        {
            _random.Shuffle(_steps);
            foreach (var (name, run) in _steps)
            {
                if (!await Pauses.PassAsync((_pauseMilliseconds / 2) + _random.Next(_pauseMilliseconds), end))
                {
                    return;
                }

                Now = name;
                await TryAsync(name, async () =>
                {
                    await run();
                    await _operator.WaitForAsync("the cluster is whole again", IsWhole);
                });
                (Now, Count) = (null, Count + 1);
            }
        }
    }

    public void Dispose()
    {
        _delays.Dispose();
        _operator.Dispose();
    }

    private static bool IsWhole(ClusterStatus status) =>
        StatusClient.HasLeaders(status) && status.PendingOperations == 0
        && Settling.Missing(status, status.ConfigurationNumber, []) is null
        && status.Groups.SelectMany(group => group.Replicas).All(row => row.Role is "leader" or "follower");

    private async Task TryAsync(string name, Func<Task> step)
    {
        var since = Stopwatch.StartNew();
        _story.Note($"'{name}' begins");
        if (await _operator.TryAsync(name, step))
        {
            _story.Note($"'{name}' took {since.Elapsed.TotalSeconds:0.0} s");
            lock (_succeeded)
            {
                _succeeded[name] = _succeeded.GetValueOrDefault(name) + 1;
            }
        }
    }

    private Task FaultAsync(Func<int, CancellationToken, Task> fault) => Task.WhenAll(
        fault(2_000 + _random.Next(_pauseMilliseconds), _stop),
        _random.Next(3) == 0
            ? TryAsync("backup", _operator.BackUpAsync)
            : TryAsync("move", () => _operator.MoveAnyAsync(_random)));

    private async Task DelayAsync(int? far)
    {
        try
        {
            var roundTrip = far is null && _random.Next(2) == 0 ? 30 : 150;
            await _delays.SetAsync(roundTrip, [.. _nodes.Select(node => node.Number)], far);
            await FaultAsync((time, end) => Task.Delay(time, end));
        }
        finally
        {
            await _delays.ClearAsync();
        }
    }

    private async Task RestartAllAsync()
    {
        foreach (var node in _nodes[1..])
        {
            try
            {
                await node.StopAsync().WaitAsync(_stop);
            }
            finally
            {
                node.Start();
            }

            await IsReadyAsync(node);
        }
    }

    /// <summary>A host with a new name, address and disk joins, and the oldest of the others is drained.</summary>
    private async Task ReplaceHostAsync()
    {
        var old = _nodes[LastingHosts..].MinBy(node => node.Number)!;
        var number = _nodes.Max(node => node.Number) + 1;
        if (number > TestNetwork.NodesMax)
        {
            await RestartAllAsync();
            return;
        }

        TestNetwork.Add(number);
        var host = new BankNode(number, _folder, _story, SoakRun.Shape);
        _nodes[Array.IndexOf(_nodes, old)] = host;
        using (old)
        {
            host.Start();
            await IsReadyAsync(host);
            await _operator.ChangeAsync("drain", $"{old}");
            await old.StopAsync().WaitAsync(_stop);
        }

        _errors.CheckLogs(old);
        Directory.Delete(old.DataDirectory, recursive: true);
    }

    private async Task LoseDiskAsync()
    {
        // Losing a second copy of a group would be the operator's mistake.
        await _operator.WaitForAsync("the cluster is whole", IsWhole);
        var node = _nodes[_random.Next(1, _nodes.Length)];
        try
        {
            await node.StopAsync().WaitAsync(_stop);
            Directory.Delete(node.DataDirectory, recursive: true);
        }
        finally
        {
            node.Start();
        }

        await IsReadyAsync(node);
    }

    private async Task ReplaceGroupAsync()
    {
        var oldest = (await _operator.StatusAsync()).Groups.First(group => group.Group != 0);
        await _operator.ChangeAsync("join", "--count", "1");
        await _operator.ChangeAsync("leave", $"g{oldest.Group}");
    }

    private Task IsReadyAsync(BankNode node) => node.IsReadyAsync(_stop).WaitAsync(SoakRun.Patience, _stop);
}
