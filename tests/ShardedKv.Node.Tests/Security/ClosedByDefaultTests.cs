using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Security;

/// <summary>An application maps the store without policies.</summary>
public sealed class ClosedByDefaultTests : IAsyncLifetime
{
    private KvTestCluster _cluster = null!;
    private WebApplication _app = null!;

    public async Task InitializeAsync() => _cluster = await KvTestCluster.StartAsync(nodes: 1);

    public async Task DisposeAsync()
    {
        await _app.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("Production"), InlineData("Staging")]
    public async Task Outside_development_only_the_health_checks_answer(string environment)
    {
        await StartAsync(environment, app => app.MapGroup("/store").MapShardedKv());
        string[] closed =
        [
            "PUT /store/v1/kv/k", "GET /store/v1/kv/k", "GET /store/v1/kv?prefix=", "GET /store/v1/status",
            "POST /store/v1/controller/drain", "GET /store/v1/unknown", "GET /store/console/", "GET /store/metrics",
            "GET /store/openapi.json",

            // ASP.NET Core routes this to a health check, but the store reads it as a key.
            "PUT /store/v1/kv/../../healthz/live",
        ];

        foreach (var request in closed)
        {
            var answer = await AskAsync(request);

            Assert.Equal((request, 403), (request, answer.Status));
            Assert.Matches("ShardedKvPolicies.*RequireAuthorization.*AllowAnonymous", answer.Body);
        }

        Assert.Equal([200, 200], await StatusesAsync("GET /store/healthz/live", "GET /store/healthz/ready"));
        Assert.IsType<NotFound>(await _cluster[0].Store.AskAsync(new Get(Key.FromText("k"))));
    }

    [Fact]
    public async Task In_development_everything_answers()
    {
        await StartAsync("Development", app => app.MapShardedKv());

        Assert.Equal([204, 200, 200], await StatusesAsync("PUT /v1/kv/k", "GET /console/", "GET /metrics"));
    }

    [Fact]
    public async Task A_decision_on_the_endpoints_or_any_group_around_them_opens_only_those()
    {
        await StartAsync("Production", app =>
        {
            app.MapGroup("/a").MapShardedKv().AllowAnonymous();
            app.MapGroup("/b").MapShardedKv().RequireAuthorization("all");
            var outer = app.MapGroup("/c");
            outer.MapGroup("/inner").MapShardedKv();
            outer.RequireAuthorization("all");
            app.MapGroup("/d").AllowAnonymous().MapShardedKv();
            app.MapGroup("/e").MapShardedKv();
        });

        Assert.Equal(
            [204, 204, 204, 204, 403],
            await StatusesAsync(
                "PUT /a/v1/kv/k", "PUT /b/v1/kv/k", "PUT /c/inner/v1/kv/k", "PUT /d/v1/kv/k", "PUT /e/v1/kv/k"));
    }

    [Fact]
    public async Task Neither_a_fallback_policy_nor_anonymous_health_checks_open_the_data()
    {
        await StartAsync("Production", hasFallback: true, map: app => app.MapShardedKv().Add(endpoint =>
        {
            if (((RouteEndpointBuilder)endpoint).RoutePattern.RawText!.Contains("healthz", StringComparison.Ordinal))
            {
                endpoint.Metadata.Add(new Microsoft.AspNetCore.Authorization.AllowAnonymousAttribute());
            }
        }));

        Assert.Equal(
            [200, 403, 403],
            await StatusesAsync("GET /healthz/live", "PUT /v1/kv/k", "PUT /v1/kv/../../healthz/live"));
    }

    private async Task StartAsync(string environment, Action<WebApplication> map, bool hasFallback = false)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(_cluster[0].System).AddAuthorization(options =>
        {
            options.AddPolicy("all", policy => policy.RequireAssertion(_ => true));
            options.FallbackPolicy = hasFallback ? options.GetPolicy("all") : null;
        });
        map(_app = builder.Build());
        await _app.StartAsync();
    }

    private async Task<RawResponse> AskAsync(string request)
    {
        using var client = new RawClient(new Uri(_app.Urls.Single()));
        return await client.AskAsync($"{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n");
    }

    private ValueTask<List<int>> StatusesAsync(params string[] requests) => requests.ToAsyncEnumerable()
        .Select(async (string request, CancellationToken _) => (await AskAsync(request)).Status).ToListAsync();
}
