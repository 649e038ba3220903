using System.Diagnostics;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using Shop.Carts;

namespace ShardedKv.EndToEnd.Benchmarks.Shops;

/// <summary>A process of the sample's shop, which is started again when it ends by itself, as a service manager does.</summary>
internal sealed class ShopProcess : IDisposable
{
    /// <summary>Has this program be a shop, with the arguments that follow.</summary>
    public const string Command = "shop";

    /// <summary>The sample as somebody has published it; null: this program, which has it beside it.</summary>
    private static readonly string? Published = Environment.GetEnvironmentVariable("SHOP_PROGRAM");

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan OpenMax = TimeSpan.FromSeconds(60);

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(2) };
    private readonly NetworkProcess _process;
    private Task _running = Task.CompletedTask;
    private volatile bool _isWanted;

    /// <param name="number">1 for the first.</param>
    /// <param name="settings">Further arguments of the shop.</param>
    public ShopProcess(int number, int shops, string folder, params string[] settings)
    {
        var host = TestNetwork.Address(number);
        Address = new Uri($"http://{host}:8080");
        string[] command = Published is null ? [Command] : [];
        _process = new NetworkProcess(number, Published ?? Environment.ProcessPath!, [
            .. command,
            $"--ContentRoot={Path.GetDirectoryName(Published) ?? AppContext.BaseDirectory}",
            $"--Urls={Address}",
            $"--Remote:HostName={host}",
            "--Remote:Port=9080",
            $"--Store:NodeName=shop{number}",
            $"--Store:DataDirectory={Path.Combine(folder, $"shop{number}")}",
            .. Enumerable.Range(1, shops).Select(shop => $"--Cluster:SeedNodes:{shop - 1}=akka.tcp://shop@{TestNetwork.Address(shop)}:9080"),
            .. settings,
        ]);
    }

    public Uri Address { get; }

    public IEnumerable<string> Lines => _process.Lines;

    public string LastLines => string.Join(Environment.NewLine, _process.Lines.TakeLast(20));

    /// <summary>The sample's own program, in this process. It is killed once its standard input closes, which is when the measurement has ended, however that was.</summary>
    /// <param name="obey">Is given each line of the standard input.</param>
    public static void Run(string[] arguments, Action<string>? obey = null)
    {
        new Thread(() =>
        {
            while (Console.In.ReadLine() is { } line)
            {
                obey?.Invoke(line);
            }

            Process.GetCurrentProcess().Kill();
        })
        { IsBackground = true }.Start();
        typeof(Cart).Assembly.EntryPoint!.Invoke(null, [arguments]);
    }

    public void Start()
    {
        _isWanted = true;
        _running = RunAsync();
    }

    /// <summary>To go on, or to stand still.</summary>
    public void Signal(int signal) => _process.Signal(signal);

    /// <summary>Ends it by a signal, and nobody starts it again.</summary>
    public async Task EndAsync(int signal)
    {
        _isWanted = false;
        _process.Signal(signal);
        await _running;
    }

    /// <summary>Ends when the shop is ready.</summary>
    public async Task OpenAsync()
    {
        using var patience = new CancellationTokenSource(OpenMax);
        while (!await IsOpenAsync())
        {
            await Task.Delay(Look, patience.Token);
        }
    }

    public void Dispose()
    {
        _isWanted = false;
        _process.Dispose();
        _http.Dispose();
    }

    private async Task RunAsync()
    {
        while (_isWanted)
        {
            _process.Start();
            await _process.EndAsync();
        }
    }

    private async Task<bool> IsOpenAsync()
    {
        try
        {
            using var answer = await _http.GetAsync(new Uri(Address, "/health"));
            return answer.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
