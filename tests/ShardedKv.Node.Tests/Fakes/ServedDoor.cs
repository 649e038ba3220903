using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>The real interface on a free loopback port over a <see cref="MemoryDoor"/>.</summary>
internal sealed class ServedDoor(MemoryDoor door, Uri address, Action leave, IAsyncDisposable server) : IAsyncDisposable
{
    public MemoryDoor Door => door;

    public Uri Address => address;

    /// <summary>The path before <c>/v1/</c> as the interface sees it. Tests leave it out of their requests.</summary>
    public string Prefix => server is MappedApplication ? MappedApplication.Prefix : "";

    /// <summary>The scheme of the requests as the interface sees them.</summary>
    public string Scheme => server is HttpsNode ? "https" : "http";

    /// <summary>As a stand-alone node.</summary>
    public static Task<ServedDoor> StartAsync(TimeSpan? watchSilence = null, params string[] browserHosts) =>
        StartAsync(Serving.StandAlone, watchSilence, browserHosts);

    /// <param name="watchSilence">Null: as nodes have it.</param>
    public static async Task<ServedDoor> StartAsync(Serving serving, TimeSpan? watchSilence = null, params string[] browserHosts)
    {
        var door = new MemoryDoor();
        var settings = new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(10)) { BrowserHosts = [.. browserHosts], OwnNames = ["n1.example"] };
        settings = watchSilence is { } silence ? settings with { WatchSilenceMax = silence } : settings;
        if (serving == Serving.StandAlone)
        {
            var listener = await StoreListener.StartAsync(settings, door, NullLoggerFactory.Instance);
            return new ServedDoor(door, listener.Address, listener.Leave, listener);
        }

        if (serving == Serving.StandAloneHttp2)
        {
            var node = await new HttpsNode { Door = door, Settings = settings }.StartAsync();
            return new ServedDoor(door, await node.StartRelayAsync(), node.Listener.Leave, node);
        }

        var store = new StoreApplication(door, settings);
        var application = new MappedApplication(store, isHttp2: serving == Serving.MappedHttp2);
        await application.StartAsync();
        return new ServedDoor(door, application.Address, store.Leave, application);
    }

    public void Leave() => leave();

    public RawClient Connect() => new(Address);

    public async Task<RawResponse> AskAsync(string request)
    {
        using var client = Connect();
        return await client.AskAsync(request);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
