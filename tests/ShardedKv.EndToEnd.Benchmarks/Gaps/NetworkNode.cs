namespace ShardedKv.EndToEnd.Benchmarks.Gaps;

/// <summary>A node in its own network namespace, and in its own session: Linux then gives each node the same part of the processor, whatever the others do, as machines of their own would.</summary>
internal sealed class NetworkNode : IDisposable
{
    private const int HttpPort = 8080;
    public const int RemotePort = 9080;

    private readonly NetworkProcess _process;

    /// <param name="number">1 for the first.</param>
    /// <param name="program">That takes the arguments of skv.</param>
    /// <param name="settings">HOCON.</param>
    public NetworkNode(int number, int nodes, string folder, string program, string settings)
    {
        var (name, address) = ($"n{number}", TestNetwork.Address(number));
        Address = new Uri($"http://{address}:{HttpPort}");
        var bootstrap = string.Join(", ", Enumerable.Range(1, nodes).Select(node => $"\"n{node}@{TestNetwork.Address(node)}:{RemotePort}\""));
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(folder, name)).FullName, "node.conf");
        File.WriteAllText(file, $$"""
            sharded-kv {
              node { name = {{name}}, data-directory = "{{Path.Combine(folder, name, "data")}}" }
              http { host = "{{address}}", port = {{HttpPort}} }
              bootstrap.nodes = [{{bootstrap}}]
            }
            akka.remote.dot-netty.tcp { hostname = "{{address}}", port = {{RemotePort}} }
            {{settings}}
            """);
        _process = new NetworkProcess(number, "setsid", [program, "node", "--config", file, "--supervised"]);
    }

    public Uri Address { get; }

    /// <summary>Of all its lives.</summary>
    public IEnumerable<string> Lines => _process.Lines;

    /// <inheritdoc cref="NetworkProcess.Environment" />
    public Dictionary<string, string> Environment => _process.Environment;

    /// <inheritdoc cref="NetworkProcess.Log" />
    public TextWriter? Log
    {
        get => _process.Log;
        set => _process.Log = value;
    }

    /// <inheritdoc cref="NetworkProcess.Crashed" />
    public Action<int>? Crashed
    {
        get => _process.Crashed;
        set => _process.Crashed = value;
    }

    /// <inheritdoc cref="NetworkProcess.Id" />
    public int? ProcessId => _process.Id;

    public void Start() => _process.Start();

    /// <summary>Starts it so that the others have what they need of the processor, as they would on machines of their own, until it is ready.</summary>
    public async Task StartBesideOthersAsync()
    {
        Start();
        _process.Share(10);
        await IsReadyAsync();
        _process.Share(0);
    }

    /// <summary>Waits for the end of a node that was told to stop.</summary>
    public async Task EndedAsync()
    {
        await _process.EndAsync();
        Dispose();
    }

    /// <summary>Asks as a supervisor does, until the node says that it is ready.</summary>
    public async Task IsReadyAsync(CancellationToken stop = default)
    {
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(2));
        while (!await IsReadyAsync(http))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), stop);
        }
    }

    public void Signal(int signal) => _process.Signal(signal);

    /// <inheritdoc cref="NetworkProcess.Share" />
    public void Share(int nice) => _process.Share(nice);

    public void Dispose() => _process.Dispose();

    private async Task<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(Address, "/healthz/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
