using ShardedKv.Compatibility.Tests.Records;
using ShardedKv.Compatibility.Tests.Running;

namespace ShardedKv.Compatibility.Tests;

/// <summary>The users, roles and tokens of earlier commits still work.</summary>
[Trait("Category", "Long")]
public sealed class StoredLoginTests
{
    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Logins");

    public static TheoryData<string> Commits => new(
        Directory.GetDirectories(Root).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(Commits))]
    public async Task A_secured_node_keeps_its_passwords_tokens_roles_and_lock_holders(string commit)
    {
        using var folder = new TestFolder();
        var (fixture, ports) = (Path.Combine(Root, commit), FreePorts.Blocks(1));
        await Archives.UnpackAsync(Path.Combine(fixture, "data.tar.gz"), folder.Path);
        await using var node = RunningNode.Start(
            new Release("d557741").Settings("node.conf"),
            ports.Http,
            new Dictionary<string, string>(),
            $"sharded-kv.node.data-directory=\"{folder.Path.Replace('\\', '/')}\"",
            $"sharded-kv.http.port={ports.Http}",
            $"akka.remote.dot-netty.tcp.port={ports.Remote}",
            $"sharded-kv.bootstrap.nodes=[\"n1@127.0.0.1:{ports.Remote}\"]");
        using var http = new HttpClient { BaseAddress = node.Address };
        await node.ReadyAsync(http);

        using var anonymous = await http.GetAsync("/v1/kv/cart/1");
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("admin:fixture password"u8));
        var access = await http.GetStringAsync("/v1/auth");
        http.DefaultRequestHeaders.Authorization = new("Bearer", File.ReadAllText(Path.Combine(fixture, "token")).Trim());
        var locks = await LocksAsync(http);
        using var release = await http.PostAsync(
            "/v1/lock", new StringContent("""{"op":"release","lock":"cart/lock","holder":"me"}"""));

        Assert.Equal(401, (int)anonymous.StatusCode);
        Assert.Equal(File.ReadAllText(Path.Combine(fixture, "access.json")), access);
        Assert.Contains("\"lock\":\"cart/lock\"", locks, StringComparison.Ordinal);
        Assert.Contains("\"released\":true", await release.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>Locks can be listed once the feature level has risen, a few seconds after the start.</summary>
    private static async Task<string> LocksAsync(HttpClient http)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            using var listing = await http.GetAsync("/v1/locks?prefix=cart/", patience.Token);
            if (listing.IsSuccessStatusCode)
            {
                return await listing.Content.ReadAsStringAsync(patience.Token);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), patience.Token);
        }
    }
}
