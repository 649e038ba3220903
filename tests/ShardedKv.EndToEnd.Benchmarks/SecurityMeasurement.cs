using System.Net;
using System.Net.Http.Json;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;
using ShardedKv.EndToEnd.Benchmarks.Raw;
using ShardedKv.Testing.Certificates;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>What TLS and tokens cost, and what wrong passwords take from other clients.</summary>
internal sealed class SecurityMeasurement(KeptConnections clients, HttpClient guessers)
{
    public const string Usage = """
        security [ROUNDS]
        64 clients put and get at three clusters in turn: an open one, one with HTTPS and a token for one prefix,
        and one that also has TLS between its nodes. The last is then measured while 64 more clients guess passwords.
        """;

    private const int Clients = 64;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(3);

    private long _checked;
    private long _turnedAway;

    public static async Task RunAsync(int rounds, TestFolder folder, TextWriter output, TextWriter progress)
    {
        await using var open = await RunningCluster.StartAsync(folder.Sub("open"), FreePorts.Blocks(3));
        await using var secured = await RunningCluster.StartAsync(folder.Sub("tls"), FreePorts.Blocks(3), "--secure");
        await using var https = await RunningCluster.StartAsync(
            folder.Sub("https"), FreePorts.Blocks(3), "--secure", "--set", "sharded-kv.links.tls.mode=accept");
        using var plain = new KeptConnections((node, value) => new RawBenchConnection(node, new SkvForm(node, value)));
        using var onlyClients = await ConnectAsync(https);
        using var all = await ConnectAsync(secured);
        using var guessers = new HttpClient(TlsClient.Handler(File.ReadAllText(AuthorityOf(secured))));
        var run = new SecurityMeasurement(all, guessers);
        var options = new EtcdOptions([], [], [Clients], rounds, Round, WarmupMax: Round);
        foreach (var operation in (BenchOperation[])[BenchOperation.Put, BenchOperation.Get])
        {
            Contest.Contender[] clusters =
            [
                new("open", SettingsOf(open, operation), plain.RunAsync),
                new("clients secured", SettingsOf(https, operation), onlyClients.RunAsync),
                new("all secured", SettingsOf(secured, operation), all.RunAsync),
            ];

            // All get the same time: the contest's own warm-up can end early for one whose rate rises slowly.
            foreach (var cluster in clusters)
            {
                await cluster.Run(cluster.Settings with { Time = operation == BenchOperation.Put ? Warmup : Round });
            }

            await Contest.RunAsync($"{operation}", clusters, options, output, progress);
        }

        var puts = SettingsOf(secured, BenchOperation.Put) with { KeysAreThere = true };
        await Contest.RunAsync(
            "Put",
            [new("with guessers", puts, run.LoadWithGuessersAsync), new("without", puts, all.RunAsync)],
            options with { Rounds = Math.Min(rounds, 3) },
            output,
            progress);
        await output.WriteLineAsync($"{run._checked} wrong passwords got 401, and {run._turnedAway} got 429.");
    }

    private static BenchSettings SettingsOf(RunningCluster cluster, BenchOperation operation) =>
        new(cluster.Addresses, Clients, operation, ValueBytes: 256, Keys: 10_000, Round, Warmup: TimeSpan.Zero);

    private static string AuthorityOf(RunningCluster cluster) =>
        Path.Combine(cluster.Directory, "certificates", "authority.pem");

    private static async Task<string> CreateTokenAsync(RunningCluster cluster)
    {
        var admin = Path.Combine(cluster.Directory, "admin-token");
        var data = Path.Combine(cluster.Directory, "n1", "data");
        await File.WriteAllTextAsync(admin, await SkvAsync("auth", "recover", "--data-directory", data));
        string[] access = ["-a", $"{cluster.Addresses[0]}", "--cacert", AuthorityOf(cluster), "--token-file", admin];
        await SkvAsync(["role", "add", "bench", "--read", "bench-", "--write", "bench-", .. access]);
        await SkvAsync(["user", "add", "bench", "--role", "bench", "--no-password", .. access]);
        return await SkvAsync(["token", "create", "--user", "bench", .. access]);
    }

    private static async Task<string> SkvAsync(params string[] arguments)
    {
        var (code, output, error) = await SkvProcess.RunAsync(arguments);
        return code == 0 ? output.Trim() : throw new InvalidOperationException(error);
    }

    private static async Task<KeptConnections> ConnectAsync(RunningCluster cluster)
    {
        var header = $"Authorization: Bearer {await CreateTokenAsync(cluster)}";
        var tls = TlsClient.Options(File.ReadAllText(AuthorityOf(cluster)));
        return new((node, value) => new RawBenchConnection(node, new SkvForm(node, value, header), tls));
    }

    /// <summary>It ends only when every guess is answered, so that none is hashed during the next run.</summary>
    private async Task<BenchResult> LoadWithGuessersAsync(BenchSettings settings)
    {
        var load = clients.RunAsync(settings);
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => GuessAsync()));
        return await load;

        // A new name each time escapes the pause for a single user, and so costs the node the most.
        async Task GuessAsync()
        {
            while (!load.IsCompleted)
            {
                var login = new { user = $"{Guid.NewGuid():n}", password = "wrong" };
                using var answer = await guessers.PostAsJsonAsync($"{settings.Addresses[0]}v1/auth/login", login);
                Interlocked.Increment(
                    ref answer.StatusCode == HttpStatusCode.Unauthorized ? ref _checked : ref _turnedAway);
            }
        }
    }
}
