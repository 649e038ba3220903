using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Finds out who sends a request to a stand-alone node. Credentials that are not valid count as none.
/// </summary>
/// <remarks>ASP.NET Core's authentication handlers need a host and an <c>HttpContext</c>, which a stand-alone node does
/// not have. This class calls the libraries beneath them.</remarks>
internal sealed class Authenticator : IDisposable
{
    private const string Bearer = "Bearer ";
    private const string Basic = "Basic ";
    private const string CommonNameOid = "2.5.4.3";
    private const int TokenCharactersMax = 16 * 1024;
    private const int CacheBytesMax = 4 << 20;
    private const int CallerBytes = 512;

    /// <summary>A refused attempt is answered only after this time, so that a client's retry loop costs little.
    /// </summary>
    private static readonly TimeSpan RefusalDelay = TimeSpan.FromMilliseconds(500);

    private readonly ClusterIdentities _identities;
    private readonly string _dataDirectory;
    private readonly HashQueue _hashes = new(TimeProvider.System);
    private readonly PasswordChecks _passwords;
    private readonly ProviderTokens _provider;

    // The dictionary compares two tokens only if their randomly seeded hashes are equal, so timing reveals nothing.
    private readonly BoundedCache<string, Caller> _byHeader = new(CacheBytesMax);
    private readonly ConditionalWeakTable<X509Certificate2, Caller> _byCertificate = [];

    public Authenticator(ClusterIdentities identities, string dataDirectory, Action<string> warn)
    {
        (_identities, _dataDirectory) = (identities, dataDirectory);
        _passwords = new PasswordChecks(_hashes, PasswordHashes.Verify, TimeProvider.System);
        _provider = new ProviderTokens(() => identities.Current, warn, TimeProvider.System);
    }

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    /// <summary>The <c>Authorization</c> header counts first, then the console's cookie, then the client certificate.
    /// </summary>
    /// <exception cref="RefusalException">The credentials cannot be checked now.</exception>
    public ValueTask<Caller> IdentifyAsync(Exchange exchange)
    {
        var header = exchange.RequestHeaders.Authorization.ToString();
        if (header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            return ByBearerAsync(header, exchange);
        }

        if (header.StartsWith(Basic, StringComparison.OrdinalIgnoreCase))
        {
            return ByBasicAsync(header[Basic.Length..], exchange);
        }

        return LoginCookie.Read(exchange) is { } token
            ? ByTokenAsync(token, exchange)
            : new(ByCertificate(exchange.ClientCertificate));
    }

    /// <inheritdoc cref="IdentifyAsync" path="/exception"/>
    public ValueTask<Caller> ByTokenAsync(string token, Exchange exchange) => ByBearerAsync(Bearer + token, exchange);

    /// <inheritdoc cref="IdentifyAsync" path="/exception"/>
    public async ValueTask<Caller> ByPasswordAsync(string name, string password, Exchange exchange)
    {
        if (name.Length > AccessInput.NameCharactersMax || password.Length > AccessInput.PasswordCharactersMax)
        {
            return _identities.Current.Anonymous;
        }

        var user = _identities.Current.FindUser(name);

        // A name that does not exist may be a password that was typed in the wrong place.
        exchange.ClaimedUser = user?.Name;
        var client = NetworkOf(exchange.ClientAddress);
        if (_passwords.TryCheck(name, password, user?.PasswordHash, client, out var pause) is not { } check)
        {
            await Task.Delay(RefusalDelay).ConfigureAwait(false);
            throw TooManyPasswords(pause);
        }

        var credential = await check.ConfigureAwait(false)
            ? new Credential(LoginMethod.Password, name, DateTimeOffset.MaxValue) { Stamp = user!.Stamp }
            : null;
        return _identities.Current.Resolve(credential, Now);
    }

    /// <exception cref="RefusalException">The password is not valid, or too many wait for their hashes.</exception>
    public async Task<string> HashNewAsync(string password)
    {
        var (valid, hash) = (AccessInput.Password(password), "");
        await (_hashes.TryRun("new passwords", Create) ?? throw TooManyPasswords(default)).ConfigureAwait(false);
        return hash;

        bool Create()
        {
            hash = PasswordHashes.Create(valid);
            return true;
        }
    }

    public void Dispose() => _provider.Dispose();

    private static RefusalException TooManyPasswords(TimeSpan pause) => new(
        new Problem(
            ProblemTypes.RateLimited,
            "Too many passwords were wrong, or are waiting to be checked. "
            + $"Try again in {Math.Max(1, Math.Ceiling(pause.TotalSeconds))} s.")
        { RetryAfter = pause });

    /// <summary>One IPv6 client has a whole /64 network of addresses.</summary>
    private static string NetworkOf(IPAddress? address) => address?.AddressFamily == AddressFamily.InterNetworkV6
        ? Convert.ToHexString(address.GetAddressBytes(), 0, 8)
        : $"{address}";

    private static Credential? CredentialOf(X509Certificate2 certificate) =>
        certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid)
            .Select(part => part.GetSingleElementValue())
            .ToArray() is [{ } name]
            ? new Credential(LoginMethod.Certificate, name, certificate.NotAfter.ToUniversalTime())
            : null;

    private async ValueTask<Caller> ByBearerAsync(string header, Exchange exchange)
    {
        var directory = _identities.Current;
        var known = _byHeader.Find(header);
        var caller = known is null ? directory.Anonymous : directory.Refresh(known, Now);
        if (caller.Credential is null && header.Length <= TokenCharactersMax)
        {
            var token = header[Bearer.Length..].Trim();
            var credential = await CheckAsync(token, directory, exchange).ConfigureAwait(false);
            caller = _identities.Current.Resolve(credential, Now);
        }

        // A recovery token ends when its file is deleted.
        if (!ReferenceEquals(caller, known) && caller.Credential is { Method: not LoginMethod.Recovery })
        {
            _byHeader.Set(header, caller, CallerBytes + (4 * header.Length) + (8 * caller.Rights.Grants.Length));
        }

        return caller;
    }

    private Task<Credential?> CheckAsync(string token, AccessDirectory directory, Exchange exchange) => token switch
    {
        _ when token.StartsWith(ApiTokens.Prefix, StringComparison.Ordinal) =>
            Task.FromResult(ApiTokens.Check(token, directory)),
        _ when token.StartsWith(LoginTokens.Prefix, StringComparison.Ordinal) =>
            LoginTokens.CheckAsync(token, directory.State),

        // The caller may be one of the server's I/O threads, which must not wait for a disk.
        _ when token.StartsWith(RecoveryToken.Prefix, StringComparison.Ordinal) =>
            Task.Run(() => RecoveryToken.Check(token, _dataDirectory)),
        _ when directory.State.Provider is not null =>
            _provider.CheckAsync(token, fault => exchange.TokenFault = fault),
        _ => Task.FromResult<Credential?>(null),
    };

    private ValueTask<Caller> ByBasicAsync(string encoded, Exchange exchange)
    {
        // While no login is required, the header may be meant for a proxy in front of the node.
        var directory = _identities.Current;
        return Base64.IsValid(encoded)
            && Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2) is [var name, var password]
            && (directory.IsLoginRequired || directory.FindUser(name) is not null)
                ? ByPasswordAsync(name, password, exchange)
                : new(directory.Anonymous);
    }

    /// <param name="certificate">The server has verified it against the node's authority.</param>
    private Caller ByCertificate(X509Certificate2? certificate)
    {
        var directory = _identities.Current;
        if (certificate is null)
        {
            return directory.Anonymous;
        }

        if (!_byCertificate.TryGetValue(certificate, out var caller) || !ReferenceEquals(caller.Directory, directory))
        {
            caller = directory.Resolve(CredentialOf(certificate), Now);
            _byCertificate.AddOrUpdate(certificate, caller);
        }

        return directory.Refresh(caller, Now);
    }
}
