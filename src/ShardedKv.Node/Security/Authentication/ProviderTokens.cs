using System.Buffers.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Checks the JWTs of the cluster's OpenID Connect provider, with the library that ASP.NET Core's JWT handler
/// uses.</summary>
/// <remarks>From the first JWT on, a timer renews the provider's keys. Requests could not be relied on for that,
/// because a remembered token or an open watch does not come here again.</remarks>
internal sealed class ProviderTokens : IDisposable
{
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private static readonly JsonWebTokenHandler Handler = new();

    /// <summary>A provider's keys are public, so a signature with a shared key would prove nothing.</summary>
    private static readonly string[] Algorithms =
        ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private static readonly Problem Unreachable = ReplyProblems.NotServing(
        "The node cannot fetch the keys of the OpenID Connect provider. Its log has the reason.");

    private readonly Func<AccessDirectory> _directory;
    private readonly Action<string> _warn;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _replacing = new();
    private volatile ProviderKeys? _keys;

    /// <param name="directory">Returns the newest users and roles.</param>
    /// <param name="time">Times the fetches of keys.</param>
    public ProviderTokens(Func<AccessDirectory> directory, Action<string> warn, TimeProvider time)
    {
        (_directory, _warn, _time) = (directory, warn, time);
        _timer = time.CreateTimer(state => _ = RenewIfDueAsync(), null, Tick, Tick);
    }

    /// <param name="explain">Is told why a JWT is refused.</param>
    /// <returns>Null if the token is not valid, or if the cluster has no provider.</returns>
    /// <exception cref="RefusalException">The provider's keys cannot be fetched.</exception>
    public async Task<Credential?> CheckAsync(string token, Action<string> explain)
    {
        if (!Handler.CanReadToken(token) || CurrentKeys() is not { } keys)
        {
            return null;
        }

        var result = keys.Current is null ? null : await ValidateAsync(token, keys).ConfigureAwait(false);
        if (result is null or { Exception: SecurityTokenInvalidSignatureException })
        {
            // The provider may have a new key.
            await keys.RequestAsync().ConfigureAwait(false);
            result = await ValidateAsync(token, keys).ConfigureAwait(false);
        }

        if (result is { IsValid: true, SecurityToken: JsonWebToken { Subject.Length: > 0 } jwt }
            && jwt.ValidTo > TimeProvider.System.GetUtcNow())
        {
            return Read(jwt, keys, explain);
        }

        explain(FaultOf(result));
        return null;
    }

    public void Dispose() => _timer.Dispose();

    private static Task<TokenValidationResult> ValidateAsync(string token, ProviderKeys keys) =>
        Handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = keys.Provider.Issuer,
            ValidAudience = keys.Provider.Audience,
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = keys.Current ?? throw new RefusalException(Unreachable),
            ClockSkew = ClockDifferenceMax,
        });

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

    private static Credential? Read(JsonWebToken jwt, ProviderKeys keys, Action<string> explain)
    {
        using var payload = JsonDocument.Parse(Base64Url.DecodeFromChars(jwt.EncodedPayload));
        var (claims, provider) = (payload.RootElement, keys.Provider);
        if (ProviderClaims.FaultOf(claims, provider) is { } fault)
        {
            explain(fault);
            return null;
        }

        var name = ProviderClaims.TextsOf(claims, provider.UserClaim).FirstOrDefault() ?? jwt.Subject;
        return new Credential(LoginMethod.Provider, QuotedText.Excerpt(name), jwt.ValidTo)
        {
            Id = jwt.Subject,
            Stamp = provider.Stamp,
            Groups = [.. ProviderClaims.GroupsOf(claims, provider.GroupsClaim)],
            IsKeyWithdrawn = keys.WithdrawalOf(jwt.SigningKey),
        };
    }

    private Task RenewIfDueAsync() => _keys is not null && CurrentKeys() is { } keys
        ? keys.RenewIfDueAsync(_directory().Version)
        : Task.CompletedTask;

    /// <returns>Null if the cluster has no provider.</returns>
    /// <remarks>The provider is read under the lock, so that it never gets a second set of keys, which the timer
    /// would not renew.</remarks>
    private ProviderKeys? CurrentKeys()
    {
        lock (_replacing)
        {
            var directory = _directory();
            var provider = directory.State.Provider;
            if (provider?.Stamp != _keys?.Provider.Stamp)
            {
                _keys = provider is null ? null : new ProviderKeys(provider, directory.Version, _warn, _time);
            }

            return _keys;
        }
    }
}
