using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ShardedKv.Client;
using ShardedKv.Core.Requests;
using ShardedKv.Node;
using ShardedKv.TestKit;

namespace ShardedKv.Cli.Tests.Access;

/// <summary>An application that keeps its key ring in its own node, and serves that node in several ways. Its users
/// name their own roles in the header <c>Roles</c>.</summary>
public sealed class KeyRingApplication : IAsyncLifetime, ILoggerProvider, ILogger
{
    public const string EveryRole = "read,write,operate";

    private KvTestCluster _cluster = null!;
    private WebApplication _app = null!;

    /// <summary>As the application's own code uses it.</summary>
    public IKvStore Store => _cluster[0].Store;

    public string Url => _app.Urls.Single();

    public ConcurrentQueue<string> Warnings { get; } = new();

    public KvClient Client(string path, string roles = EveryRole) => new(new KvClientOptions([new Uri(Url + path)])
    {
        Headers = new Dictionary<string, string> { ["Roles"] = roles },
    });

    public async Task InitializeAsync()
    {
        _cluster = await KvTestCluster.StartAsync(nodes: 1);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(this);
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(_cluster[0].System).AddSingleton(Store);
        builder.Services.AddDataProtection().PersistKeysToShardedKv();
        var policies = builder.Services.AddAuthorizationBuilder();
        foreach (var role in EveryRole.Split(','))
        {
            policies.AddPolicy(role, policy => policy.RequireRole(role));
        }

        _app = builder.Build();
        _app.Use((context, next) =>
        {
            var roles = context.Request.Headers["Roles"].ToString().Split(',');
            context.User = new(new ClaimsIdentity(roles.Select(role => new Claim(ClaimTypes.Role, role)), "header"));
            return next(context);
        });
        _app.UseAuthorization();
        var all = new ShardedKvPolicies { Read = "read", Write = "write", Operate = "operate" };
        _app.MapGroup("/policies").MapShardedKv(all);
        _app.MapGroup("/open").MapShardedKv().AllowAnonymous();
        _app.MapGroup("/released").MapShardedKv(all).AllowKeyRingAccess();
        _app.MapGroup("/shared").HideKeyRing("other-ring/").MapShardedKv(all);
        _app.MapGroup("/limited").MapShardedKv(new ShardedKvPolicies
        {
            Read = "read",
            ReadPrefixes = ["catalog/", "news/"],
            Write = "write",
            WritePrefixes = ["news/"],
            Operate = "operate",
        });
        await _app.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _app.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (logLevel == LogLevel.Warning)
        {
            Warnings.Enqueue(formatter(state, exception));
        }
    }

    void IDisposable.Dispose()
    {
    }
}
