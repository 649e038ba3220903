using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ShardedKv.S3.Tests;

/// <summary>Answers for S3, STS and single sign-on on loopback, and points the SDK at itself.</summary>
internal sealed class AwsStandIn : IDisposable
{
    private readonly Lock _gate = new();
    private readonly WebApplication _server;

    public AwsStandIn()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(ServeAsync);
        _server.StartAsync().GetAwaiter().GetResult();
        Endpoint = _server.Urls.Single();
        SdkEnvironment.Reset(Endpoint);
    }

    public string Endpoint { get; }

    public Bucket Bucket { get; } = new();

    public Identities Identities { get; } = new();

    /// <summary>Sees each request first. If it returns null, the request gets its usual answer.</summary>
    public Func<HttpRequest, Task<Answer?>> Intercept { get; set; } = _ => Task.FromResult<Answer?>(null);

    public string Target => $"s3://{Bucket.Name}/shop?endpoint={Endpoint}";

    public void AnswerAll(Answer answer) => Intercept = _ => Task.FromResult<Answer?>(answer);

    public void Dispose() => _server.DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task ServeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var answer = await Intercept(context.Request) ?? AnswerTo(context.Request, body.ToArray());
        context.Response.StatusCode = answer.Status;
        foreach (var (name, value) in answer.Headers)
        {
            context.Response.Headers[name] = value;
        }

        if (answer.Body.Length > 0)
        {
            context.Response.ContentLength ??= answer.HidesLength ? null : answer.Body.Length;
            await context.Response.Body.WriteAsync(answer.Body);
        }
    }

    private Answer AnswerTo(HttpRequest request, byte[] body)
    {
        lock (_gate)
        {
            return Identities.AnswerTo(request, body) ?? Bucket.AnswerTo(request, body);
        }
    }
}
