using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>Passes a test's plain HTTP/1.1 requests on in the protocol under test.</summary>
/// <param name="root">What is put before each request's target.</param>
internal sealed class Relay(HttpMessageInvoker http, string root, bool isHttp2)
{
    private static readonly string[] OfOneHop = ["Connection", "Transfer-Encoding", "TE", "Expect"];
    private static readonly UriCreationOptions AsItIs = new() { DangerousDisablePathAndQueryCanonicalization = true };

    public async Task PassAsync(HttpContext context)
    {
        using var request = RequestOf(context);
        using var response = await http.SendAsync(request, context.RequestAborted);
        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            if (name != "Transfer-Encoding")
            {
                context.Response.Headers[name] = values.ToString();
            }
        }

        await context.Response.StartAsync();
        await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }

    private HttpRequestMessage RequestOf(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var request = new HttpRequestMessage(
            new HttpMethod(context.Request.Method), new Uri(root + target, AsItIs))
        {
            Version = isHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (context.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
        {
            request.Content = new StreamContent(context.Request.Body);
        }

        foreach (var (name, values) in context.Request.Headers)
        {
            var isLeftOut = OfOneHop.Contains(name) || (isHttp2 && name == "Content-Length");
            if (!isLeftOut && !request.Headers.TryAddWithoutValidation(name, values.AsEnumerable()))
            {
                request.Content?.Headers.TryAddWithoutValidation(name, values.AsEnumerable());
            }
        }

        return request;
    }
}
