using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>The cookie that holds the console's token.</summary>
/// <remarks>Three things stop requests from other sites: <c>SameSite=Strict</c>, the <see cref="BrowserGuard"/>, and a
/// header that a page can send only to its own origin.</remarks>
internal static class LoginCookie
{
    /// <summary>Browsers drop a cookie of more than 4,096 bytes.</summary>
    public const int TokenCharactersMax = 4_000;

    /// <summary>Browsers accept this name only over https, and only from the host itself.</summary>
    private const string SecureName = "__Host-skv-login";

    private const string PlainName = "skv-login";

    public static bool IsFromOwnPage(Exchange exchange) =>
        exchange.Method == HttpMethods.Get || exchange.RequestHeaders.ContainsKey(StoreHeaders.RequestedWith);

    /// <returns>Null if the request has no cookie that counts.</returns>
    public static string? Read(Exchange exchange)
    {
        if (exchange.RequestHeaders.Cookie is not { Count: > 0 } header || !IsFromOwnPage(exchange)
            || !CookieHeaderValue.TryParseList(header, out var cookies))
        {
            return null;
        }

        var cookie = cookies.FirstOrDefault(one => one.Name == SecureName)
            ?? cookies.FirstOrDefault(one => one.Name == PlainName && !exchange.IsTls);
        return cookie?.Value.Value;
    }

    public static void Remove(Exchange exchange) => Set(exchange, "", TimeSpan.Zero);

    public static void Set(Exchange exchange, string token, TimeSpan lifetime)
    {
        // Behind a proxy that ends TLS, only the page's origin shows that the browser uses https.
        var isSecure = exchange.IsTls
            || exchange.RequestHeaders.Origin.ToString().StartsWith("https://", StringComparison.Ordinal);
        exchange.SetCookie(new SetCookieHeaderValue(isSecure ? SecureName : PlainName, token)
        {
            Path = "/",
            MaxAge = lifetime,
            HttpOnly = true,
            Secure = isSecure,
            SameSite = Microsoft.Net.Http.Headers.SameSiteMode.Strict,
        }.ToString());
    }
}
