using System.Collections.Frozen;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>This node's copy of the signing keys of one OpenID Connect provider. A failed fetch leaves it as it is.
/// </summary>
/// <remarks>The library's <c>ConfigurationManager</c> renews keys only while it is asked for them, goes by the wall
/// clock, and does not report a renewal that fails.</remarks>
internal sealed class ProviderKeys
{
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(5);

    /// <summary>The shortest time between fetches that clients can cause.</summary>
    public static readonly TimeSpan FetchPause = TimeSpan.FromSeconds(10);

    private const int DocumentBytesMax = 1 << 20;

    private static readonly HttpClient Http = new(new SocketsHttpHandler { PooledConnectionLifetime = FetchPause })
    {
        Timeout = TimeSpan.FromSeconds(5),
        MaxResponseContentBufferSize = DocumentBytesMax,
    };

    private readonly Action<string> _warn;
    private readonly TimeProvider _time;
    private readonly Lock _fetching = new();
    private volatile KeySet? _set;
    private Task _fetch;
    private long _fetchedAt;
    private long? _requestedAt;
    private long _version;

    /// <summary>Starts the first fetch.</summary>
    /// <param name="version">The version of the cluster's users and roles.</param>
    public ProviderKeys(IdentityProvider provider, long version, Action<string> warn, TimeProvider time)
    {
        (Provider, _version, _warn, _time) = (provider, version, warn, time);
        _fetch = FetchAsync();
    }

    public IdentityProvider Provider { get; }

    /// <summary>Null until a fetch has succeeded.</summary>
    public IReadOnlyList<SecurityKey>? Current => _set?.Keys;

    /// <returns>A function that tells whether the key is missing from the newest set.</returns>
    public Func<bool> WithdrawalOf(SecurityKey key)
    {
        var thumbprint = ThumbprintOf(key);
        return () => !_set!.Thumbprints.Contains(thumbprint);
    }

    /// <summary>Fetches the keys early, unless that was done a moment ago. Callers share a fetch and its failure, so
    /// they do not queue up behind a provider that is down.</summary>
    public Task RequestAsync()
    {
        lock (_fetching)
        {
            TryRequest();
            return _fetch;
        }
    }

    /// <param name="version">The version of the cluster's users and roles. A new one causes an early fetch, so an
    /// administrator who has withdrawn a key can set the provider again instead of waiting.</param>
    public Task RenewIfDueAsync(long version)
    {
        lock (_fetching)
        {
            if (_fetch.IsCompleted && _time.GetElapsedTime(_fetchedAt) >= RenewalInterval)
            {
                (_version, _fetch) = (version, FetchAsync());
            }
            else if (version != _version && TryRequest())
            {
                _version = version;
            }

            return _fetch;
        }
    }

    /// <summary>A key is known by its content, because a provider can give the ID of an old key to a new one.</summary>
    private static string ThumbprintOf(SecurityKey key) => Convert.ToHexString(key.ComputeJwkThumbprint());

    private bool TryRequest()
    {
        if (!_fetch.IsCompleted || (_requestedAt is { } last && _time.GetElapsedTime(last) < FetchPause))
        {
            return false;
        }

        (_requestedAt, _fetch) = (_time.GetTimestamp(), FetchAsync());
        return true;
    }

    private async Task FetchAsync()
    {
        _fetchedAt = _time.GetTimestamp();
        try
        {
            var address = Provider.Issuer.TrimEnd('/') + "/.well-known/openid-configuration";
            var isHttps = new Uri(Provider.Issuer).Scheme == Uri.UriSchemeHttps;
            var documents = new HttpDocumentRetriever(Http) { RequireHttps = isHttps };
            var found = await OpenIdConnectConfigurationRetriever
                .GetAsync(address, documents, CancellationToken.None).ConfigureAwait(false);
            if (found.JsonWebKeySet is null)
            {
                throw new InvalidDataException("Its configuration has no `jwks_uri`.");
            }

            SecurityKey[] keys = [.. found.SigningKeys.Where(key => key.CanComputeJwkThumbprint())];
            _set = new KeySet(keys, keys.Select(ThumbprintOf).ToFrozenSet(StringComparer.Ordinal));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The library has no common exception for network failures and malformed documents.
            var reason = QuotedText.Excerpt(failure.GetBaseException().Message, QuotedText.QuotationCharactersMax);
            _warn($"Cannot fetch the keys of the OpenID Connect provider {Provider.Issuer}: {reason}");
        }
    }

    private sealed record KeySet(SecurityKey[] Keys, FrozenSet<string> Thumbprints);
}
