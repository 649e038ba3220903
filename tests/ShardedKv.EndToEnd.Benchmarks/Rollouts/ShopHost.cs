using System.Diagnostics;
using System.Threading.Channels;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>A process of the shop that lives as a pod does: with a name, an address and a disk of its own.</summary>
internal sealed class ShopHost : IDisposable
{
    /// <summary>Kubernetes' default time between SIGTERM and SIGKILL.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(200);
    private static readonly HttpClient Http = NodeHttp.Client(TimeSpan.FromSeconds(5));

    /// <summary>Up to six hosts share the machine's cores. As in skv, idle threads therefore do not spin, and only
    /// methods with 1,024 calls are compiled again.</summary>
    private static readonly Dictionary<string, string> SharingCores = new()
    {
        ["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "0x400",
    };

    private readonly Channel<string> _answers = Channel.CreateBounded<string>(1);
    private readonly Process _process;
    private readonly TextWriter _log;
    private readonly string _disk;
    private volatile string? _complaint;
    private bool _isDisposed;

    /// <param name="settings">Environment variables.</param>
    public ShopHost(string name, Uri address, string folder, Dictionary<string, string> settings)
    {
        (Name, Address, _disk) = (name, address, Path.Combine(folder, name));
        _log = TextWriter.Synchronized(new StreamWriter($"{_disk}.log", append: true) { AutoFlush = true });
        var start = new ProcessStartInfo(Environment.ProcessPath!, [ShopInsider.Command])
        {
            WorkingDirectory = AppContext.BaseDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["Urls"] = $"{address}", ["Store__NodeName"] = name, ["Store__DataDirectory"] = _disk },
        };
        foreach (var (key, value) in SharingCores.Concat(settings))
        {
            start.Environment[key] = value;
        }

        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Take(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => Take(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Name { get; }

    public Uri Address { get; }

    /// <summary>Waits as a readiness probe does, for which a degraded host is ready.</summary>
    public Task ReadyAsync() => WaitForHealthAsync("Healthy", "Degraded");

    public Task HealthyAsync() => WaitForHealthAsync("Healthy");

    /// <summary>Sends a command to the <see cref="ShopInsider"/>.</summary>
    public async Task<string> AskAsync(string command)
    {
        await _process.StandardInput.WriteLineAsync(command);
        return await _answers.Reader.ReadAsync().AsTask().WaitAsync(WaitMax);
    }

    /// <summary>Ends the process as Kubernetes does, and deletes its disk.</summary>
    /// <param name="graceTime">Null for Kubernetes' default.</param>
    /// <returns>What went wrong, or null.</returns>
    public async Task<string?> StopAsync(TimeSpan? graceTime = null)
    {
        ThrowIfEnded();
        Take("SIGTERM");
        Signals.Send(_process.Id, Signals.Terminate);
        using var grace = new CancellationTokenSource(graceTime ?? Grace);
        await using var killing = grace.Token.Register(_process.Kill);
        await _process.WaitForExitAsync();
        Take($"Exit code {_process.ExitCode}");
        Directory.Delete(_disk, recursive: true);
        return _process.ExitCode != 0 ? $"{Name} has ended with exit code {_process.ExitCode}." : _complaint;
    }

    /// <summary>Kills the process, and keeps its disk.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }

        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _log.Dispose();
    }

    private async Task WaitForHealthAsync(params string[] wanted)
    {
        var since = Stopwatch.StartNew();
        while (await HealthAsync() is var health && !wanted.Contains(health))
        {
            ThrowIfEnded();
            if (since.Elapsed > WaitMax)
            {
                throw new TimeoutException($"After {WaitMax}, the health of {Name} is still: {health}");
            }

            await Task.Delay(ProbeInterval);
        }

        Take($"The health check says {string.Join(" or ", wanted)}.");
    }

    private async Task<string> HealthAsync()
    {
        try
        {
            return await Http.GetStringAsync(new Uri(Address, "/health"));
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return failure.Message;
        }
    }

    private void ThrowIfEnded()
    {
        if (_process.HasExited)
        {
            throw new InvalidOperationException($"{Name} has ended by itself, with exit code {_process.ExitCode}.");
        }
    }

    private void Take(string line)
    {
        _log.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {line}");
        if (line.StartsWith(ShopInsider.Answer, StringComparison.Ordinal))
        {
            _answers.Writer.TryWrite(line[ShopInsider.Answer.Length..]);
        }
        else if (line.Contains("node stops without having", StringComparison.Ordinal)
            || line.Contains("node stops before its successor", StringComparison.Ordinal))
        {
            _complaint = $"{Name}: {line.Trim()}";
        }
    }
}
