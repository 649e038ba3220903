using Microsoft.Playwright;

namespace ShardedKv.Console.Tests;

/// <summary>A cluster of real processes and a browser, for all tests. Without a browser there is neither.</summary>
public class ConsoleCluster : IAsyncLifetime
{
    private static readonly string[] _names = ["chromium", "chromium-browser", "google-chrome", "chrome"];

    private readonly TestFolder _folder = new();
    private RunningCluster? _cluster;
    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public RunningCluster Cluster => _cluster!;

    protected TestFolder Folder => _folder;

    public HttpClient Http { get; } = NodeHttp.Client(TimeSpan.FromSeconds(15));

    public async Task InitializeAsync()
    {
        if (FindBrowser() is not { } browser)
        {
            return;
        }

        // This limit only ends a test that has failed. It says nothing about the console's speed.
        Assertions.SetDefaultExpectTimeout(60_000);
        var starting = RunningCluster.StartAsync(_folder.Sub("data"), FreePorts.Blocks(3), Options());
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = browser });
        _cluster = await starting;
    }

    public async Task DisposeAsync()
    {
        await (_browser?.CloseAsync() ?? Task.CompletedTask);
        _playwright?.Dispose();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        Http.Dispose();
        _folder.Dispose();
    }

    /// <param name="node">Which serves the page, such as n1.</param>
    /// <param name="hash">The place in it, such as <c>#keys?prefix=cart/</c>.</param>
    public Task<ConsolePage> OpenAsync(string node, string hash = "", int width = 1280)
    {
        NeedBrowser();
        return OpenAsync(Cluster.AddressOf(node), hash, width);
    }

    public void NeedBrowser() => Skip.If(_browser is null, "a browser is needed (Debian's package chromium)");

    /// <param name="store">Where an application serves the store's endpoints.</param>
    public async Task<ConsolePage> OpenAsync(Uri store, string hash, int width = 1280)
    {
        var options = new BrowserNewPageOptions
        {
            ViewportSize = new() { Width = width, Height = 800 },

            // The browser does not know the authority that a secured test cluster has just created.
            IgnoreHTTPSErrors = true,
        };
        var page = new ConsolePage(await _browser!.NewPageAsync(options), store);
        await page.Page.GotoAsync($"{page.Node}console/{hash}");
        return page;
    }

    public Uri AddressOf(string node, string key, string query = "") => new(Cluster.AddressOf(node), $"/v1/kv/{Uri.EscapeDataString(key)}{query}");

    public async Task PutAsync(string key, string value, string query = "")
    {
        using var content = new ByteArrayContent(System.Text.Encoding.UTF8.GetBytes(value));
        using var answer = await Http.PutAsync(AddressOf("n1", key, query), content);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>The options of <c>skv up</c>.</summary>
    protected virtual string[] Options() => ["--groups", "2", "--shards", "8"];

    /// <summary>Playwright's own browsers are not asked for: a test downloads nothing.</summary>
    private static string? FindBrowser() => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .SelectMany(folder => _names.Select(name => Path.Combine(folder, OperatingSystem.IsWindows() ? name + ".exe" : name)))
        .FirstOrDefault(File.Exists);
}
