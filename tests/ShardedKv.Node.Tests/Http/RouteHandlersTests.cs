using System.Net;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public sealed class RouteHandlersTests
{
    [Fact]
    public void Every_route_has_a_handler()
    {
        var settings = new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(10));

        var handlers = new RouteHandlers(new MemoryDoor(), settings);

        Assert.Empty(Routes.All.Where(route => !handlers.Has(route)).Select(route => route.Id));
    }
}
