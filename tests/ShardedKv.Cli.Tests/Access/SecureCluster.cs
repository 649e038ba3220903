using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Security;
using ShardedKv.Client;

namespace ShardedKv.Cli.Tests.Access;

/// <summary>One <c>skv up --secure</c> with two nodes, which all tests of a class share.</summary>
public sealed class SecureCluster : IAsyncLifetime
{
    private readonly TestFolder _folder = new();
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(2);

    public RunningCluster Running { get; private set; } = null!;

    public string Directory => _folder.Sub("my data");

    public string Authority => Path.Combine(Directory, "certificates", "authority.pem");

    public string Password => File.ReadAllText(Path.Combine(Directory, "admin-password")).Trim();

    public string AdminToken { get; private set; } = "";

    internal AccessClient Admin => new(OptionsOf(KvCredentials.FromToken(AdminToken)), CancellationToken.None);

    public KvClientOptions OptionsOf(KvCredentials credentials) =>
        new TlsFiles(Authority).AddTo(new([Running.Addresses[0]]) { Credentials = credentials });

    public async Task InitializeAsync()
    {
        Running = await RunningCluster.StartAsync(Directory, _ports, "--secure", "--nodes", "2", "--shards", "2");
        var client = new AccessClient(OptionsOf(KvCredentials.FromPassword("admin", Password)), CancellationToken.None);
        AdminToken = (await client.CreateTokenAsync(new() { User = "admin" })).Token!;
    }

    public async Task RestartWithoutOptionsAsync()
    {
        await Running.DisposeAsync();
        Running = await RunningCluster.StartAsync(Directory, _ports);
    }

    public async Task DisposeAsync()
    {
        await (Running?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder.Dispose();
    }
}
