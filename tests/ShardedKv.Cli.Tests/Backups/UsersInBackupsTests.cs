using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Security;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Hosting;
using ShardedKv.Node.Settings;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>The program moves the users of one secured node, which runs in this process, to another.</summary>
[Trait("Category", "Long")]
[Collection(Skv.RealNodes)]
public sealed class UsersInBackupsTests : IAsyncLifetime, IDisposable
{
    private const string Password = "long enough";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly Key Greeting = Key.FromText("greeting");

    private readonly Skv _skv = new();
    private readonly List<NodeHost> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.StopAsync()));

    public void Dispose() => _skv.Dispose();

    [Fact]
    public async Task Only_an_administrator_saves_and_restores_users_and_a_session_lasts_until_the_keys_are_in()
    {
        var (lost, fresh) = (await StartSecuredAsync("lost"), await StartSecuredAsync("fresh"));
        var (nightly, loader) = (await AddLoaderAsync(lost, "nightly"), await AddLoaderAsync(fresh, "loader"));
        using var source = new KvClient(lost.With(lost.Session));
        using var target = new KvClient(fresh.With(fresh.Session));
        await source.Store.AskAsync(new Put(Greeting, "hello"u8.ToArray()));

        var notSaved = await RunAsync(lost, nightly, "backup --out b --users");
        var saved = await RunAsync(lost, lost.Session, "backup --out b --users");
        var verified = await RunAsync(fresh, loader, "restore --from b --check");
        var notRestored = await RunAsync(fresh, loader, "restore --from b --users");
        var afterRefusal = await target.Store.AskAsync(new Get(Greeting));
        var restored = await RunAsync(fresh, fresh.Session, "restore --from b --users");

        Assert.Contains("administer", notSaved.Error, StringComparison.Ordinal);
        Assert.Equal(0, saved.Code);
        Assert.EndsWith(", with users, roles and tokens\n", verified.Output, StringComparison.Ordinal);
        Assert.Contains("administer", notRestored.Error, StringComparison.Ordinal);
        Assert.IsType<NotFound>(afterRefusal);
        Assert.True(restored.Code == 0, restored.Error);
        Assert.Contains("are valid again", restored.Error, StringComparison.Ordinal);
        Assert.Contains("Your own user 'admin' keeps", restored.Error, StringComparison.Ordinal);
        Assert.Null((await fresh.Access(fresh.Session).CallerAsync()).User);
        using var returned = new KvClient(fresh.With(nightly));
        Assert.IsType<Found>(await returned.Store.AskAsync(new Get(Greeting)));

        var again = await RunAsync(fresh, await LogInAsync(fresh, "fresh"), "restore --from b --users");
        Assert.True(again.Code == 0, again.Error);
    }

    /// <returns>The token of a new user who may do everything except administer.</returns>
    private static async Task<string> AddLoaderAsync(Secured node, string name)
    {
        var admin = node.Access(node.Session);
        await admin.ChangeAsync(AuthRoutes.AddRole, new RoleChangeDocument
        {
            Name = name,
            AddPermissions = ["monitor", "operate", "backup"],
            AddGrants = [new() { Prefix = new(default), Rights = ["read", "write", "lock"] }],
        });
        await admin.ChangeAsync(AuthRoutes.AddUser, new UserChangeDocument { Name = name, AddRoles = [name] });
        return (await admin.CreateTokenAsync(new() { User = name })).Token!;
    }

    private static async Task<string> LogInAsync(Secured node, string name) =>
        (await node.Access("none").LogInAsync(new() { User = "admin", Password = Password + name })).Token!;

    private Task<(int Code, string Output, string Error)> RunAsync(Secured node, string token, string line)
    {
        (_skv.Environment["SKV_ADDRESS"], _skv.Environment["SKV_TOKEN"]) = ($"{node.Address}", token);
        return _skv.RunAsync(line.Split(' '));
    }

    private async Task<Secured> StartSecuredAsync(string name)
    {
        var ports = FreePorts.Blocks(1);
        _skv.Write(name + ".conf", $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp.port = {{ports.Remote}} }
            sharded-kv {
              node { name = n1, data-directory = "{{Path.Combine(_skv.Folder, name).Replace('\\', '/')}}" }
              bootstrap.nodes = ["n1@127.0.0.1:{{ports.Remote}}"]
              http.port = {{ports.Http}}
              shards = 2
              groups = 1
            }
            """);
        var settings = NodeSettingsReader.Read(NodeFile.Read(Path.Combine(_skv.Folder, name + ".conf"), []));
        _nodes.Add(await NodeHost.StartAsync(settings));
        var node = new Secured(_nodes[^1].HttpAddress, "none");
        using var cluster = new ClusterClient(node.With("none"), Patience);
        await cluster.ConfigurationAsync(CancellationToken.None);
        var admin = new UserChangeDocument { Name = "admin", Password = Password + name, AddRoles = ["admin"] };
        await node.Access("none").ChangeAsync(AuthRoutes.AddUser, admin);
        node = node with { Session = await LogInAsync(node, name) };
        await node.Access(node.Session).ChangeAsync(AuthRoutes.Enable);
        return node;
    }

    private sealed record Secured(Uri Address, string Session)
    {
        public KvClientOptions With(string token) =>
            new([Address]) { Credentials = KvCredentials.FromToken(token), Timeout = Patience };

        public AccessClient Access(string token) => new(With(token), CancellationToken.None);
    }
}
