using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Node;
using ShardedKv.TestKit;

namespace ShardedKv.Cli.Tests.Processes;

/// <summary>
/// Three applications, each with a node of one cluster. They serve the store under /store, over https with a
/// certificate of their own, to requests that have <see cref="Header"/>. Under /page they answer everything with 200.
/// </summary>
public sealed class GuardedApplications : IAsyncLifetime
{
    public const string Header = "Authorization: Bearer secret";

    private readonly X509Certificate2 _certificate = NewCertificate();
    private readonly List<WebApplication> _apps = [];
    private KvTestCluster _cluster = null!;

    /// <summary>Of the first application, without a prefix.</summary>
    public string Url => _apps[0].Urls.Single();

    public string AuthorityPem => _certificate.ExportCertificatePem();

    public async Task InitializeAsync()
    {
        for (var node = 0; node < 3; node++)
        {
            _apps.Add(await StartAsync(node));
        }

        _cluster = await KvTestCluster.StartAsync(_apps.Count, options => options.CreateSystem = start =>
        {
            var address = new Uri(_apps[start.Index].Urls.Single()).Authority;
            var config = ConfigurationFactory.ParseString($"sharded-kv.node.http-address = \"{address}\"").WithFallback(
                start.Config);
            return Task.FromResult(ActorSystem.Create(start.SystemName, (start with { Config = config }).Setup));
        });
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        foreach (var app in _apps)
        {
            await app.DisposeAsync();
        }

        _certificate.Dispose();
    }

    private static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        var now = TimeProvider.System.GetUtcNow();
        return request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }

    private async Task<WebApplication> StartAsync(int node)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore().AddSingleton(_ => _cluster[node].System);
        builder.WebHost.UseKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(_certificate)));
        var app = builder.Build();
        app.Use((context, next) => $"Authorization: {context.Request.Headers.Authorization}" == Header
            ? next(context)
            : Results.Unauthorized().ExecuteAsync(context));
        app.MapGroup("/store").MapShardedKv().AllowAnonymous();
        app.Map("/page/{**rest}", context =>
            context.Response.WriteAsJsonAsync(new Dictionary<string, bool> { ["ok"] = true }));
        await app.StartAsync();
        return app;
    }
}
