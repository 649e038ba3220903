using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.EndToEnd.Benchmarks.Bank;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>Does what an operator does: runs skv, and reads the status.</summary>
internal sealed class ClusterOperator(BankNode[] nodes, string folder, Story story, CancellationToken stop)
    : IDisposable
{
    private readonly StatusClient _status = new(() => "");

    /// <summary>How long each action may take.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan PollInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    private string Timeout => $"--timeout={(int)Patience.TotalSeconds}s";

    public Task<ClusterStatus> StatusAsync() => WaitForAsync("all groups have leaders", StatusClient.HasLeaders);

    /// <exception cref="TimeoutException">The status was not as wanted in time.</exception>
    public async Task<ClusterStatus> WaitForAsync(string what, Func<ClusterStatus, bool> wanted) =>
        await TryWaitForAsync(wanted, Patience)
        ?? throw new TimeoutException($"Waited {Patience.TotalSeconds:0} s in vain until {what}.");

    /// <returns>Null if the status was not as wanted in time.</returns>
    public async Task<ClusterStatus?> TryWaitForAsync(Func<ClusterStatus, bool> wanted, TimeSpan limit)
    {
        for (var since = Stopwatch.StartNew(); since.Elapsed < limit; await Task.Delay(PollInterval, stop))
        {
            try
            {
                if (await _status.GetAsync(nodes[0].Address).WaitAsync(stop) is var status && wanted(status))
                {
                    return status;
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                stop.ThrowIfCancellationRequested();
            }
        }

        return null;
    }

    public Task MoveAsync(int shard, int group) => ChangeAsync("move", $"s{shard}", $"g{group}");

    public async Task MoveAnyAsync(Random random)
    {
        var status = await StatusAsync();
        var shard = status.Shards[random.Next(status.Shards.Length)];
        var others = status.Groups.Where(row => row is { Group: > 0, IsLeaving: false } && row.Group != shard.Group);
        await MoveAsync(shard.Shard, random.GetItems(others.ToArray(), 1)[0].Group);
    }

    /// <summary>Makes a backup, verifies it and deletes it.</summary>
    public async Task BackUpAsync()
    {
        var directory = Path.Combine(folder, $"backup-{Guid.NewGuid():n}");
        await DoAsync("backup", "--out", directory, Timeout, AddressOf(nodes));
        await DoAsync("restore", "--check", "--from", directory);
        Directory.Delete(directory, recursive: true);
    }

    /// <summary>Runs a verb that changes the cluster, and waits for its end.</summary>
    public Task ChangeAsync(params string[] arguments) => DoAsync([.. arguments, "--wait", Timeout, AddressOf(nodes)]);

    public async Task<string> HealthAsync(BankNode node) => (await RunAsync(["health", AddressOf(node)])).Text;

    /// <summary>Runs a step. If it fails, the story hears why, and the run goes on.</summary>
    /// <returns>Whether it succeeded.</returns>
    public async Task<bool> TryAsync(string name, Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            story.DidNotHold($"the step '{name}' failed: {failure.Message}", $"{failure}");
            return false;
        }
    }

    public void Dispose() => _status.Dispose();

    private static string AddressOf(params BankNode[] asked) =>
        $"--address={string.Join(',', asked.Select(node => node.Address.Authority))}";

    private async Task DoAsync(params string[] arguments)
    {
        var (code, text) = await RunAsync(arguments);
        if (code != 0)
        {
            var last = text.Split('\n')[^1];
            throw new InvalidOperationException($"skv {arguments[0]} ended with exit code {code}: {last}");
        }
    }

    private async Task<(int Code, string Text)> RunAsync(string[] arguments)
    {
        using var process = SkvProcess.Create(arguments);
        process.Start();
        var output = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
        var error = process.StandardError.ReadToEndAsync(CancellationToken.None);

        // With --wait, skv waits twice for as long as its timeout.
        using var late = CancellationTokenSource.CreateLinkedTokenSource(stop);
        late.CancelAfter(Patience * 2.5);
        await process.WaitForExitAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        process.Kill();
        await process.WaitForExitAsync(CancellationToken.None);
        stop.ThrowIfCancellationRequested();
        var text = (await output + await error).Trim();
        story.Note($"skv {string.Join(' ', arguments)}: exit code {process.ExitCode}\n{text}");
        return (process.ExitCode, text);
    }
}
