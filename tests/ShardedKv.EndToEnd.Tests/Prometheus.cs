using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A real Prometheus with the files of deploy/monitoring, over a directory of its own. Disposing ends it.</summary>
internal sealed class Prometheus : IAsyncDisposable
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly HttpClient _http;

    private Prometheus(Process process, int port)
    {
        _process = process;
        _http = new HttpClient { BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}")), Timeout = WaitMax };
    }

    public static bool IsInstalled { get; } = File.Exists("/usr/bin/promtool") && File.Exists("/usr/bin/prometheus");

    /// <summary>Runs promtool to its end.</summary>
    public static async Task<(int Code, string Output)> ToolAsync(string folder, params string[] arguments)
    {
        using var tool = Create("/usr/bin/promtool", arguments);
        tool.StartInfo.WorkingDirectory = folder;
        tool.Start();
        var (output, error) = (tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.WaitForExitAsync().WaitAsync(WaitMax);
        return (tool.ExitCode, await output + await error);
    }

    /// <param name="folder">Is made.</param>
    /// <param name="nodes">Take the places of those that the file names; they are asked every second.</param>
    public static async Task<Prometheus> StartAsync(string folder, IReadOnlyList<Uri> nodes)
    {
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, "alerts.yaml"), DeployFiles.Alerts);
        var settings = await File.ReadAllTextAsync(Path.Combine(DeployFiles.Monitoring, "prometheus.yaml"));
        const string Named = "\"n1:8080\", \"n2:8080\", \"n3:8080\"";
        Assert.Contains(Named, settings, StringComparison.Ordinal);
        var targets = string.Join(", ", nodes.Select(node => $"\"{node.Authority}\""));
        settings = settings.Replace(Named, targets, StringComparison.Ordinal);

        var file = Path.Combine(folder, "prometheus.yaml");
        await File.WriteAllTextAsync(file, settings.Replace(": 15s", ": 1s", StringComparison.Ordinal));
        var port = FreePorts.Blocks(1).Http;
        var prometheus = new Prometheus(
            Create("/usr/bin/prometheus", $"--config.file={file}", $"--storage.tsdb.path={Path.Combine(folder, "data")}", $"--web.listen-address=127.0.0.1:{port}"), port);
        prometheus.Start();
        return prometheus;
    }

    /// <summary>Asks until there is a number.</summary>
    public async Task HasDataAsync(string query, string what)
    {
        var since = Stopwatch.StartNew();
        while (await CountAsync(query) == 0)
        {
            Assert.True(since.Elapsed < WaitMax, $"'{what}' has no data after {WaitMax}: {query}\n{string.Join('\n', _lines)}");
            await Task.Delay(Pause);
        }
    }

    /// <summary>Series with a number now; fails if the query is wrong.</summary>
    public async Task<int> CountAsync(string query) => (await AskAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}"))
        .GetProperty("result").EnumerateArray().Count(series => series.GetProperty("value")[1].GetString() != "NaN");

    /// <summary>Of all metrics.</summary>
    public async Task<IReadOnlySet<string>> NamesAsync() =>
        (await AskAsync("/api/v1/label/__name__/values")).EnumerateArray().Select(name => name.GetString()!).ToHashSet();

    /// <summary>Alert rules that could not be evaluated, with the reason.</summary>
    public async Task<IReadOnlyList<string>> FailedRulesAsync() => [.. (await AskAsync("/api/v1/rules")).GetProperty("groups").EnumerateArray()
        .SelectMany(group => group.GetProperty("rules").EnumerateArray())
        .Where(rule => rule.GetProperty("health").GetString() != "ok")
        .Select(rule => rule.ToString())];

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
        _http.Dispose();
    }

    private static Process Create(string program, params string[] arguments) => new()
    {
        StartInfo = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true },
    };

    private void Start()
    {
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Until Prometheus has read its files it refuses connections, and then says that it is not there yet.</summary>
    private async Task<JsonElement> AskAsync(string path)
    {
        for (var since = Stopwatch.StartNew(); ; await Task.Delay(Pause))
        {
            var isLate = _process.HasExited || since.Elapsed > WaitMax;
            try
            {
                using var answer = await _http.GetAsync(new Uri(path, UriKind.Relative));
                var text = await answer.Content.ReadAsStringAsync();
                if (isLate || answer.StatusCode != HttpStatusCode.ServiceUnavailable)
                {
                    Assert.True(answer.IsSuccessStatusCode, $"{path}\n{text}");
                    return JsonElement.Parse(text).GetProperty("data");
                }
            }
            catch (HttpRequestException) when (!isLate)
            {
                // Nobody listens yet.
            }
        }
    }
}
