using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Security;

/// <summary>An application whose users name their own roles in a header.</summary>
public sealed class ApplicationPolicyTests
{
    private static readonly string[] Callers = ["", "none", "read", "write", "read,write", "operate", "health"];

    [Fact]
    public async Task Each_policy_opens_only_its_part_and_the_applications_own_code_needs_none()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        var builder = Builder();
        builder.Services.AddSingleton(cluster[0].System);
        await using var app = builder.Build();
        app.MapShardedKv(new() { Read = "read", Write = "write", Operate = "operate" });
        app.MapGroup("/strict")
            .MapShardedKv(new() { Read = "read", Write = "write", Operate = "operate", Health = "health" });
        var users = new ShardedKvData { Collections = ["users"] };
        app.MapGroup("/support")
            .MapShardedKv(
                new() { Read = "read", ReadData = users, Write = "write", WriteData = users, Operate = "operate" });
        await app.StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };

        await new KvCollection<int>("users").PutAsync(cluster[0].Store, "a", 1);
        Assert.Equal("401 403 200 403 200 403 403", await StatusesAsync("GET", "/support/v1/values?collection=users"));
        Assert.Equal("401 403 403 403 409 403 403",
            await StatusesAsync("POST", "/support/v1/collections/drop?collection=users"));
        Assert.Equal("401 403 403 403 403 403 403", await StatusesAsync("GET", "/support/v1/values?collection=other"));
        Assert.Equal("401 403 403 403 403 403 403", await StatusesAsync("GET", "/support/v1/kv/k"));
        Assert.IsType<Done>(await cluster[0].Store.AskAsync(new Put(Key.FromText("k"), default)));
        Assert.Equal("401 403 200 403 200 403 403", await StatusesAsync("GET", "/v1/kv/k"));
        Assert.Equal("401 403 403 204 204 403 403", await StatusesAsync("PUT", "/v1/kv/k"));
        Assert.Equal("401 403 403 403 200 403 403", await StatusesAsync("POST", "/v1/kv/n?op=increment"));
        Assert.Equal("401 403 403 403 403 200 403", await StatusesAsync("GET", "/v1/status"));
        Assert.Equal("401 403 403 403 403 400 403", await StatusesAsync("POST", "/v1/controller/drain"));
        Assert.Equal("401 403 403 403 403 403 403", await StatusesAsync("GET", "/v1/shards/0/export"));
        Assert.Equal("401 403 403 403 403 403 403", await StatusesAsync("POST", "/v1/auth/disable"));
        Assert.Equal("401 403 200 200 200 200 403", await StatusesAsync("GET", "/console/"));
        Assert.Equal("200 200 200 200 200 200 200", await StatusesAsync("GET", "/healthz/live"));
        Assert.Equal("401 403 403 403 403 200 403", await StatusesAsync("GET", "/metrics"));
        Assert.Equal("401 403 403 403 403 403 200", await StatusesAsync("GET", "/strict/healthz/live"));
        Assert.Equal("401 403 403 403 403 200 200", await StatusesAsync("GET", "/strict/metrics"));

        async Task<string> StatusesAsync(string method, string target) =>
            string.Join(' ', await Task.WhenAll(Callers.Select(async roles =>
            {
                using var request = new HttpRequestMessage(new(method), target) { Headers = { { "Roles", roles } } };
                using var response = await http.SendAsync(request);
                return (int)response.StatusCode;
            })));
    }

    [Fact]
    public async Task A_misspelt_policy_stops_the_start()
    {
        await using var app = Builder().Build();

        var failure = Assert.Throws<InvalidOperationException>(
            () => app.MapShardedKv(new() { Read = "read", Write = "wirte", Operate = "operate" }));

        Assert.Contains("'wirte'", failure.Message, StringComparison.Ordinal);
    }

    private static WebApplicationBuilder Builder()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthentication().AddScheme<AuthenticationSchemeOptions, HeaderLogin>("header", null);
        var policies = builder.Services.AddAuthorizationBuilder()
            .AddFallbackPolicy("all", policy => policy.RequireAuthenticatedUser());
        foreach (var role in (string[])["read", "write", "operate", "health"])
        {
            policies.AddPolicy(role, policy => policy.RequireRole(role));
        }

        return builder;
    }

    private sealed class HeaderLogin(
        IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory loggers, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync()
        {
            var roles = Request.Headers["Roles"].ToString();
            var identity =
                new ClaimsIdentity(roles.Split(',').Select(role => new Claim(ClaimTypes.Role, role)), "header");
            return Task.FromResult(
                roles.Length == 0 ? AuthenticateResult.NoResult()
                    : AuthenticateResult.Success(new(new(identity), "header")));
        }
    }
}
