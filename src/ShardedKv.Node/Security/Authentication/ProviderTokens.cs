using System.Buffers.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using ShardedKv.Core.Http;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Security;

/// <summary>Checks the JWTs of one OpenID Connect provider, with the library that ASP.NET Core's JWT handler uses.
/// That library fetches, caches and renews the provider's keys.</summary>
internal sealed class ProviderTokens(IdentityProvider provider, Action<string> warn)
{
    private const int DocumentBytesMax = 1 << 20;

    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromSeconds(30);

    /// <summary>The pause before the keys are fetched again after a failure, or for a token with an unknown key.
    /// </summary>
    private static readonly TimeSpan FetchPause = TimeSpan.FromSeconds(10);

    private static readonly JsonWebTokenHandler Handler = new();

    private static readonly HttpClient Http = new(new SocketsHttpHandler { PooledConnectionLifetime = FetchPause })
    {
        Timeout = TimeSpan.FromSeconds(5),
        MaxResponseContentBufferSize = DocumentBytesMax,
    };

    /// <summary>A provider's keys are public, so a signature with a shared key would prove nothing.</summary>
    private static readonly string[] Algorithms =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private static readonly Problem Unreachable = ReplyProblems.NotServing(
        "The node cannot fetch the keys of the OpenID Connect provider. Its log has the reason.");

    private readonly ConfigurationManager<OpenIdConnectConfiguration> _keys = new(
        provider.Issuer.TrimEnd('/') + "/.well-known/openid-configuration",
        new OpenIdConnectConfigurationRetriever(),
        new HttpDocumentRetriever(Http) { RequireHttps = new Uri(provider.Issuer).Scheme == Uri.UriSchemeHttps })
    {
        RefreshInterval = FetchPause,
        AutomaticRefreshInterval = TimeSpan.FromHours(1),
    };

    private readonly Lock _fetching = new();
    private Task<OpenIdConnectConfiguration?>? _fetch;
    private long _fetchedAt;

    public string Stamp => provider.Stamp;

    /// <param name="explain">Is told why a JWT is refused.</param>
    /// <returns>Null if the token is not valid.</returns>
    /// <exception cref="RefusalException">The provider's keys cannot be fetched.</exception>
    public async Task<Credential?> CheckAsync(string token, Action<string> explain)
    {
        if (!Handler.CanReadToken(token))
        {
            return null;
        }

        var keys = await KeysAsync().ConfigureAwait(false) ?? throw new RefusalException(Unreachable);
        var rules = new TokenValidationParameters
        {
            ValidIssuer = provider.Issuer,
            ValidAudience = provider.Audience,
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = keys.SigningKeys,
            ClockSkew = ClockDifferenceMax,
        };
        var result = await Handler.ValidateTokenAsync(token, rules).ConfigureAwait(false);
        if (result.Exception is SecurityTokenSignatureKeyNotFoundException)
        {
            _keys.RequestRefresh();
        }

        if (result is { IsValid: true, SecurityToken: JsonWebToken { Subject.Length: > 0 } jwt }
            && jwt.ValidTo > TimeProvider.System.GetUtcNow())
        {
            return Read(jwt);
        }

        explain(FaultOf(result));
        return null;
    }

    /// <summary>The library's own messages can quote the token.</summary>
    private static string FaultOf(TokenValidationResult result) => result.Exception switch
    {
        null when result.SecurityToken is JsonWebToken { Subject.Length: 0 } => "The JWT has no subject.",
        null or SecurityTokenExpiredException => "The JWT has expired.",
        SecurityTokenNoExpirationException => "The JWT has no expiry.",
        SecurityTokenNotYetValidException => "The JWT is not valid yet.",
        SecurityTokenInvalidAudienceException => "The JWT is for another audience.",
        SecurityTokenInvalidIssuerException => "The JWT is from another issuer.",
        _ => "The JWT is malformed, or is not signed with a known key of the provider.",
    };

    /// <summary>A claim's own name can have dots, as a URL does, so the whole name is tried first.</summary>
    private static IEnumerable<string> TextsOf(JsonElement claims, string name)
    {
        if (claims.ValueKind != JsonValueKind.Object)
        {
            return [];
        }

        if (claims.TryGetProperty(name, out var claim))
        {
            JsonElement[] items = claim.ValueKind == JsonValueKind.Array ? [.. claim.EnumerateArray()] : [claim];
            return items.Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!);
        }

        return name.Split('.', 2) is [var outer, var rest] && claims.TryGetProperty(outer, out var inner)
            ? TextsOf(inner, rest)
            : [];
    }

    private Credential Read(JsonWebToken jwt)
    {
        using var payload = JsonDocument.Parse(Base64Url.DecodeFromChars(jwt.EncodedPayload));
        var name = TextsOf(payload.RootElement, provider.UserClaim).FirstOrDefault() ?? jwt.Subject;
        return new Credential(LoginMethod.Provider, QuotedText.Excerpt(name), jwt.ValidTo)
        {
            Id = jwt.Subject,
            Stamp = provider.Stamp,
            Groups = [.. TextsOf(payload.RootElement, provider.GroupsClaim)],
        };
    }

    /// <summary>Requests share a fetch, and its failure, so they do not queue up behind a provider that is down.
    /// </summary>
    private Task<OpenIdConnectConfiguration?> KeysAsync()
    {
        lock (_fetching)
        {
            if (_fetch is null or { IsCompletedSuccessfully: true, Result: not null }
                || (_fetch.IsCompleted && TimeProvider.System.GetElapsedTime(_fetchedAt) > FetchPause))
            {
                (_fetchedAt, _fetch) = (TimeProvider.System.GetTimestamp(), FetchAsync());
            }

            return _fetch;
        }
    }

    private async Task<OpenIdConnectConfiguration?> FetchAsync()
    {
        try
        {
            return await _keys.GetConfigurationAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (InvalidOperationException failure)
        {
            var reason = QuotedText.Excerpt(failure.GetBaseException().Message, QuotedText.QuotationCharactersMax);
            warn($"Cannot fetch the keys of the OpenID Connect provider {provider.Issuer}: {reason}");
            return null;
        }
    }
}
