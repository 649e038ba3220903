using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace ShardedKv.Compatibility.Tests.Running;

/// <summary>A real <c>skv node</c> by a settings file of a release. Disposing ends it.</summary>
internal sealed class RunningNode : IAsyncDisposable
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(90);

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();

    private RunningNode(Process process, Uri address) => (_process, Address) = (process, address);

    public Uri Address { get; }

    private string Output => string.Join(Environment.NewLine, _lines);

    /// <param name="file">The settings file.</param>
    /// <param name="http">Its port.</param>
    /// <param name="environment">What the file takes from there.</param>
    /// <param name="set">Settings that go before the file's, path=value.</param>
    public static RunningNode Start(
        string file, int http, IReadOnlyDictionary<string, string> environment, params string[] set) =>
        StartOther(SkvProcess.Program, file, http, environment, set);

    /// <summary>Starts another build of the program, such as that of an earlier release.</summary>
    public static RunningNode StartOther(
        string program, string file, int http, IReadOnlyDictionary<string, string> environment, params string[] set)
    {
        var process = SkvProcess.Create(["node", "--config", file, .. set.SelectMany(setting => (string[])["--set", setting])]);
        process.StartInfo.FileName = program;
        foreach (var (name, value) in environment)
        {
            process.StartInfo.Environment[name] = value;
        }

        var node = new RunningNode(process, new Uri($"http://127.0.0.1:{http}"));
        process.OutputDataReceived += (_, line) => node._lines.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => node._lines.Enqueue(line.Data ?? "");
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return node;
    }

    /// <summary>Asks every 100 ms until the node says that it serves.</summary>
    public async Task ReadyAsync(HttpClient http)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var since = Stopwatch.StartNew();
        var last = "no answer";
        while (since.Elapsed < WaitMax && !_process.HasExited)
        {
            try
            {
                using var answer = await http.GetAsync(new Uri(Address, "/healthz/ready"));
                if (answer.StatusCode == HttpStatusCode.OK)
                {
                    return;
                }

                last = await answer.Content.ReadAsStringAsync();
            }
            catch (HttpRequestException)
            {
                // It does not listen yet.
            }

            await timer.WaitForNextTickAsync();
        }

        throw new InvalidOperationException($"The node did not get ready: {last}. Its output:\n{Output}");
    }

    /// <summary>Waits for the first line of the node's output that has the text.</summary>
    public async Task<string> LineAsync(string text)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var since = Stopwatch.StartNew();
        while (since.Elapsed < WaitMax && await timer.WaitForNextTickAsync())
        {
            if (_lines.FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal)) is { } found)
            {
                return found;
            }
        }

        throw new InvalidOperationException($"The node did not say '{text}'. Its output:\n{Output}");
    }

    /// <summary>SIGTERM, as a service manager sends it.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> StopAsync()
    {
        Signals.Send(_process.Id, Signals.Terminate);
        await _process.WaitForExitAsync().WaitAsync(WaitMax);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }
}
