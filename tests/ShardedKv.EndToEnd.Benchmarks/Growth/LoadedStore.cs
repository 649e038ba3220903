using System.Diagnostics;
using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <summary>The processes of one cluster that holds a certain number of keys. Every value is random, so that no engine
/// gains from compression.</summary>
internal abstract class LoadedStore(string name, int keys, int nodes, string directory) : IDisposable
{
    public const int DefaultValueBytes = 256;

    /// <summary>etcd reads all of its keys when it starts.</summary>
    private static readonly TimeSpan StartMax = TimeSpan.FromMinutes(20);

    private readonly List<Process> _processes = [];

    public string Name => name;

    public int Keys => keys;

    public int ValueBytes { get; init; } = DefaultValueBytes;

    /// <summary>The words that go before a node's command, given the node's number.</summary>
    public Func<int, string[]> Launcher { get; init; } = _ => [];

    public string Directory => directory;

    /// <summary>What the first node has written to the disk since it started, counted at the device.</summary>
    public long BytesWritten => long.Parse(File.ReadLines($"/proc/{_processes[0].Id}/io")
        .First(line => line.StartsWith("write_bytes:", StringComparison.Ordinal))[12..]);

    public long BytesOnDisk => new DirectoryInfo(Path.Combine(directory, "n0"))
        .EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    protected (int Http, int Remote) Ports { get; } = FreePorts.Blocks(nodes + 1);

    public IEnumerable<int> ProcessIds => _processes.Select(process => process.Id);

    public Uri[] Addresses => [.. Enumerable.Range(0, nodes).Select(node => new Uri($"http://127.0.0.1:{Ports.Http + node}"))];

    /// <summary>Starts the nodes, and waits until they answer reads of all groups.</summary>
    /// <param name="cgroup">The directory of a control group for the first node.</param>
    public async Task<TimeSpan> StartAsync(string? cgroup = null)
    {
        var since = Stopwatch.StartNew();
        for (var node = 0; node < nodes; node++)
        {
            _processes.Add(Start(node, cgroup));
        }

        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(30) };
        while (!await TryAsync(() => ServesAsync(http)))
        {
            if (since.Elapsed > StartMax || _processes.Exists(process => process.HasExited))
            {
                throw new InvalidOperationException($"{name} did not start:\n{File.ReadAllText(Path.Combine(directory, "n0.log"))}");
            }

            await Task.Delay(20);
        }

        return since.Elapsed;
    }

    /// <summary>Kills a node, deletes its data, and starts it again.</summary>
    public void WipeNode(int node)
    {
        Kill(_processes[node]);
        System.IO.Directory.Delete(Path.Combine(directory, $"n{node}"), recursive: true);
        _processes[node] = Start(node, cgroup: null);
    }

    /// <summary>Starts one more node, which joins the cluster. It can be called once.</summary>
    public void AddNode() => _processes.Add(Start(nodes, cgroup: null));

    /// <summary>Sends SIGTERM to a node, and waits until it has ended.</summary>
    public Task StopNodeAsync(int node)
    {
        Signals.Send(_processes[node].Id, Signals.Terminate);
        return _processes[node].WaitForExitAsync();
    }

    /// <summary>Writes all keys, in an order that is scattered over them.</summary>
    public abstract Task LoadAsync();

    public abstract Task<BenchResult> RunAsync(BenchOperation operation, TimeSpan time);

    /// <summary>Waits until the first node writes next to nothing: its compactions belong to its own turn.</summary>
    public async Task SettleAsync()
    {
        for (var (seen, turns) = (long.MinValue / 2, 0); BytesWritten - seen > 256 * 1024 && turns < 200; turns++)
        {
            seen = BytesWritten;
            await Task.Delay(500);
        }
    }

    /// <summary>As with kill -9.</summary>
    public void Dispose()
    {
        _processes.ForEach(Kill);
        _processes.Clear();
    }

    protected abstract string[] CommandOf(int node, string folder);

    protected abstract Task<bool> ServesAsync(HttpClient http);

    /// <summary>A permutation of the keys' numbers: the factor is a prime above any number of keys.</summary>
    protected int KeyAt(long place) => (int)(place * 2_654_435_761 % keys);

    protected BenchSettings SettingsOf(BenchOperation operation, TimeSpan time) =>
        new(Addresses, 64, operation, ValueBytes, keys, time, TimeSpan.Zero, KeysAreThere: true);

    private static void Kill(Process process)
    {
        process.Kill(entireProcessTree: true);
        process.WaitForExit();
        process.Dispose();
    }

    private Process Start(int node, string? cgroup)
    {
        var folder = System.IO.Directory.CreateDirectory(Path.Combine(directory, $"n{node}")).FullName;
        var joins = node == 0 && cgroup is not null ? Path.Combine(cgroup, "cgroup.procs") : "/dev/null";
        const string Script = "echo $$ > \"$1\" && log=$2 && shift 2 && exec \"$@\" >> \"$log\" 2>&1";
        var start = new ProcessStartInfo(
            "sh", ["-c", Script, "sh", joins, folder + ".log", .. Launcher(node), .. CommandOf(node, folder)]);

        // As deploy/skv@.service runs a node.
        (start.Environment["DOTNET_TieredPGO"], start.Environment["DOTNET_GCgen0size"]) = ("1", "0x2000000");
        return Process.Start(start)!;
    }

    private static async Task<bool> TryAsync(Func<Task<bool>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }
}
