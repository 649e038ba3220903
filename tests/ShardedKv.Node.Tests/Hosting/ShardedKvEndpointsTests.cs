using System.IO.Compression;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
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

    [Fact]
    public async Task A_prefix_may_have_parameters_and_a_path_base()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        await using var app = await StartAsync(cluster, app =>
        {
            app.UsePathBase("/shop").UseRouting();
            app.MapGroup("/t/{tenant}").MapShardedKv();
        });

        var put = await AskAsync(app, "PUT /shop/t/v1/v1/kv/a%2Fb", "Host: localhost");
        var read = await AskAsync(app, "GET /t/%C3%A4/v1/kv/a/b", "Host: localhost");

        Assert.Equal((204, 200), (put.Status, read.Status));
    }

    [Fact]
    public async Task Pages_of_other_origins_get_in_by_a_CORS_policy_on_the_store_and_in_no_other_way()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        await using var app = await StartAsync(cluster, allowedHosts: "*", map: app =>
        {
            app.UseCors(policy => policy.AllowAnyOrigin());
            app.MapGroup("/open").MapShardedKv().RequireCors(policy => policy.WithOrigins("http://page.example"));
            app.MapGroup("/store").MapShardedKv();
        });
        const string Page = "Host: localhost\r\nOrigin: http://page.example";

        var allowed = await AskAsync(app, "PUT /open/v1/kv/k", Page + "\r\nSec-Fetch-Site: cross-site");
        var other = await AskAsync(app, "PUT /open/v1/kv/k", "Host: localhost\r\nOrigin: http://other.example");
        var closed = await AskAsync(app, "PUT /store/v1/kv/k", Page);

        Assert.Equal((204, "http://page.example"), (allowed.Status, allowed.Header("Access-Control-Allow-Origin")));
        Assert.Equal((403, 403), (other.Status, closed.Status));
        Assert.Contains("RequireCors", closed.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_applications_own_pages_may_use_the_names_that_AllowedHosts_matches()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        foreach (var (hosts, status) in ((string?, int)[])[("*", 204), ("a.test;*.example", 204), (null, 403)])
        {
            await using var app = await StartAsync(cluster, app => app.MapShardedKv(), hosts);

            var answer = await AskAsync(app, "PUT /v1/kv/k", "Host: shop.example\r\nOrigin: http://shop.example");

            Assert.Equal((hosts, status), (hosts, answer.Status));
            Assert.Equal(status == 403, answer.Body.Contains("AllowedHosts", StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_body_that_middleware_decompresses_is_stored_whole()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        await using var app = await StartAsync(cluster, app =>
        {
            app.UseRequestDecompression();
            app.MapShardedKv();
        });
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        foreach (var value in (byte[][])[[1], new byte[100_000]])
        {
            using var packed = new MemoryStream();
            using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
            {
                gzip.Write(value);
            }

            using var content = new ByteArrayContent(packed.ToArray()) { Headers = { { "Content-Encoding", "gzip" } } };
            Assert.Equal(204, (int)(await http.PutAsync("/v1/kv/k", content)).StatusCode);
            Assert.Equal(value, await http.GetByteArrayAsync("/v1/kv/k"));
        }
    }

    [Fact]
    public async Task A_client_of_the_store_serves_keys_and_sends_operators_to_a_node()
    {
        var network = new LinkNetwork();
        var name = "";
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1, options => options.CreateSystem = start =>
            Task.FromResult(
                ActorSystem.Create(name = start.SystemName, (start with { Links = network.NodeSetup("n1:1") }).Setup)));
        using var web = ActorSystem.Create(name, BootstrapSetup.Create().And(network.NodeSetup("web:1")));
        ShardedKvClientNode.Get(web, new ShardedKvClientOptions { Nodes = [$"{cluster[0].Name}@n1:1"] });
        await using var app = await StartAsync(web, app => app.MapShardedKv());

        var put = await AskAsync(app, "PUT /v1/kv/k", "Host: localhost");
        var ready = await AskAsync(app, "GET /healthz/ready", "Host: localhost");
        var status = await AskAsync(app, "GET /v1/status", "Host: localhost");

        Assert.Equal((204, 200, 421), (put.Status, ready.Status, status.Status));
        Assert.IsType<Found>(await cluster[0].Store.AskAsync(new Get(Key.FromText("k"))));
        Assert.Contains("problem:not-a-node", status.Body, StringComparison.Ordinal);
    }

    private static async Task<RawResponse> AskAsync(WebApplication app, string line, string headers)
    {
        using var client = new RawClient(new Uri(app.Urls.Single()));
        return await client.AskAsync($"{line} HTTP/1.1\r\n{headers}\r\nContent-Length: 0\r\n\r\n");
    }

    private static Task<WebApplication> StartAsync(
        KvTestCluster cluster, Action<WebApplication> map, string? allowedHosts = null) =>
        StartAsync(cluster[0].System, map, allowedHosts);

    private static async Task<WebApplication> StartAsync(ActorSystem system, Action<WebApplication> map, string? allowedHosts = null)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = "Development" });
        builder.Configuration["AllowedHosts"] = allowedHosts;
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(system).AddCors().AddRequestDecompression();
        var app = builder.Build();
        map(app);
        await app.StartAsync();
        return app;
    }
}
