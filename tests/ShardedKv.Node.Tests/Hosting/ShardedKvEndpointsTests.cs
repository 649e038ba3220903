using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Hosting;

/// <summary>The interface in an application that runs a node, as its author would map it.</summary>
public class ShardedKvEndpointsTests
{
    [Fact]
    public async Task An_application_has_the_interface_under_its_prefix_with_every_byte_of_a_key()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        await using var app = await StartAsync(cluster, app =>
        {
            app.MapGet("/store/metrics", () => "the application's own");
            app.MapGroup("/store").MapShardedKv();
            app.MapGroup("/closed").MapShardedKv().RequireHost("elsewhere.example");
        });
        using var client = new RawClient(new Uri(app.Urls.Single()));

        var put = await client.AskAsync("PUT /store/v1/kv/a%2Fb//./../c HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nvalue");
        var read = await client.AskAsync("GET /STORE/v1/kv/a%2Fb//./../c HTTP/1.1\r\nHost: localhost\r\n\r\n");
        var console = await client.AskAsync("GET /store/console HTTP/1.1\r\nHost: localhost\r\n\r\n");
        var ready = await client.AskAsync("GET /store/healthz/ready HTTP/1.1\r\nHost: localhost\r\n\r\n");
        var closed = await client.AskAsync("GET /closed/v1/status HTTP/1.1\r\nHost: localhost\r\n\r\n");
        var page = await client.AskAsync("GET /store/v1/status HTTP/1.1\r\nHost: localhost\r\nSec-Fetch-Site: cross-site\r\n\r\n");

        Assert.Equal((204, 200, "value"), (put.Status, read.Status, read.Body));
        Assert.Equal("value"u8.ToArray(), Assert.IsType<Found>(await cluster[0].Store.AskAsync(new Get(Key.FromText("a/b//./../c")))).Value.ToArray());
        Assert.Equal((302, "console/"), (console.Status, console.Header("Location")));
        Assert.Equal((200, 404, 403), (ready.Status, closed.Status, page.Status));
    }

    [Fact]
    public async Task The_applications_own_endpoints_come_first()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        await using var app = await StartAsync(cluster, app =>
        {
            app.MapShardedKv();
            app.MapGet("/metrics", () => "the application's own");
        });
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        Assert.Equal("the application's own", await http.GetStringAsync("/metrics"));
        Assert.Equal("ready\n", await http.GetStringAsync("/healthz/ready"));

        // More than ASP.NET Core takes by itself.
        using var large = new ByteArrayContent(new byte[40 << 20]);
        Assert.Equal(204, (int)(await http.PutAsync("/v1/kv/large", large)).StatusCode);
    }

    private static async Task<WebApplication> StartAsync(KvTestCluster cluster, Action<WebApplication> map)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(cluster[0].System);
        var app = builder.Build();
        map(app);
        await app.StartAsync();
        return app;
    }
}
