using System.Diagnostics;
using System.Text;

namespace ShardedKv.Console.Tests;

/// <summary>One process of the shop sample, which is a cluster of its own, with its console and scheduled backups.
/// </summary>
public sealed class RunningShop : IDisposable
{
    private static readonly string Built =
        AppContext.BaseDirectory.Replace(
            "ShardedKv.Console.Tests", Path.Combine("samples", "Shop"), StringComparison.Ordinal);

    private readonly TestFolder _folder = new();
    private readonly Process _process;
    private readonly HttpClient _http;

    public RunningShop()
    {
        var (http, remote) = FreePorts.Blocks(1);
        _http = new() { BaseAddress = new($"http://127.0.0.1:{http}") };
        _process = Process.Start(
            "dotnet",
            [
                Path.Combine(Built, "Shop.dll"), $"--ContentRoot={Built}", $"--Urls={_http.BaseAddress}",
                $"--Remote:Port={remote}",
                $"--Cluster:SeedNodes:0=akka.tcp://shop@127.0.0.1:{remote}",
                $"--Store:DataDirectory={_folder.Sub("data")}",
                "--Store:Bootstrap:Total=1", "--Store:Shards=4", "--Store:Settings:failover.timeout=30s",
                "--Console=true",
                $"--Store:Settings:backup.target={Directory.CreateDirectory(_folder.Sub("backups")).FullName}",
                "--Store:NodeName=shop-1", "--TimeToPay=1:00:00", "--Logging:LogLevel:Default=None",
                "--Logging:LogLevel:Microsoft.Hosting.Lifetime=None",
            ]);
    }

    public Uri Store => new(_http.BaseAddress!, "store/");

    /// <summary>The body of the answer, whatever its status is.</summary>
    public async Task<string> TextAsync(string target, HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Get, target);
        using var answer = await _http.SendAsync(request);
        return await answer.Content.ReadAsStringAsync();
    }

    /// <summary>Repeats a request until it succeeds and its answer has a text. All of the shop's are safe to repeat.
    /// </summary>
    public async Task<string> UntilAsync(string line, string text = "", string? body = null)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var (parts, last) = (line.Split(' ', 2), "");
        for (; !patience.IsCancellationRequested; await Task.Delay(100))
        {
            try
            {
                using var request = new HttpRequestMessage(new(parts[0]), parts[1]);
                request.Content = body is null ? null : new ByteArrayContent(Encoding.UTF8.GetBytes(body));
                using var answer = await _http.SendAsync(request);
                last = await answer.Content.ReadAsStringAsync();
                if (answer.IsSuccessStatusCode && last.Contains(text, StringComparison.Ordinal))
                {
                    return last;
                }
            }
            catch (HttpRequestException failure)
            {
                last = failure.Message;
            }
        }

        throw new TimeoutException($"{line} did not answer with '{text}', but: {last}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _http.Dispose();
        _folder.Dispose();
    }
}
