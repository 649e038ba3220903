using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Actors;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;

namespace ShardedKv.Testing.Servers;

/// <summary>The HTTP interface of a real node that runs in the test's process.</summary>
public sealed class NodeListener : IAsyncDisposable
{
    private readonly ExtensionDoor _door;
    private StoreListener _listener = null!;

    private NodeListener(ShardedKvExtension node) => _door = new ExtensionDoor(node);

    public Uri Address => _listener.Address;

    public static async Task<NodeListener> StartAsync(ShardedKvExtension node)
    {
        var started = new NodeListener(node);
        var settings = new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(10));
        started._listener = await StoreListener.StartAsync(settings, started._door, NullLoggerFactory.Instance);
        return started;
    }

    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        _door.Dispose();
    }
}
