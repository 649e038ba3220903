using ShardedKv.Client;
using ShardedKv.Node.Tests.Security;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Node.Tests.Hosting;

/// <summary>A stand-alone node whose cluster has not formed, as the HTTP client sees it.</summary>
public sealed class WaitingNodeTests : IAsyncLifetime
{
    private const string Reason = "waiting for the other bootstrap nodes";

    private readonly SecuredNodes _nodes = new();

    [Fact]
    public async Task A_request_over_HTTP_fails_with_what_the_node_waits_for()
    {
        using var client = new KvClient(new KvClientOptions([_nodes.Address(0)]));
        await SecuredNodes.UntilAsync(async () =>
        {
            using var ready = await _nodes.Http.GetAsync(new Uri(_nodes.Address(0), "/healthz/ready"));
            return (await ready.Content.ReadAsStringAsync()).Contains(Reason, StringComparison.Ordinal);
        });

        var failure = await ShortTimeout.RunAsync(
            timeout => Assert.ThrowsAsync<KvUnavailableException>(() => client.WaitUntilReadyAsync(timeout)),
            wasTooShort: failure => ShortTimeout.IsSilence(failure.Message));

        Assert.Contains(Reason, failure.Message, StringComparison.Ordinal);
    }

    public Task InitializeAsync() => _nodes.StartAsync(0);

    public Task DisposeAsync() => _nodes.DisposeAsync();
}
