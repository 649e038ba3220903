using ShardedKv.Client.Logins;

namespace ShardedKv.Client;

/// <summary>Identifies a user to a cluster. Set it as <see cref="KvClientOptions.Credentials"/>.</summary>
/// <remarks>
/// No request for keys is ever sent without the credentials, even if the login fails.
/// </remarks>
public sealed class KvCredentials
{
    private readonly string _description;
    private readonly Func<SendAnonymously, ITokenSource> _open;

    private KvCredentials(string description, Func<SendAnonymously, ITokenSource> open) =>
        (_description, _open) = (description, open);

    /// <summary>
    /// The client logs in before its first request, and shares the session among all calls. It logs in again before the
    /// session expires, and when a node no longer accepts it.
    /// </summary>
    /// <remarks>
    /// The session is renewed after half of its lifetime. Calls that start at several nodes at once log in at each. A
    /// wrong password is tried at most every 2 s.
    /// </remarks>
    /// <exception cref="ArgumentException">The name or the password is empty.</exception>
    public static KvCredentials FromPassword(string user, string password)
    {
        ArgumentException.ThrowIfNullOrEmpty(user);
        ArgumentException.ThrowIfNullOrEmpty(password);
        return new($"the password of {user}", send => new PasswordLogin(user, password, send, TimeProvider.System));
    }

    /// <summary>The client sends this token with every request.</summary>
    /// <param name="token">Usually an API token from <c>skv token create</c>. White space around it is ignored.</param>
    /// <exception cref="ArgumentException">The token is empty, or cannot be sent in a header.</exception>
    public static KvCredentials FromToken(string token)
    {
        var trimmed = BearerToken.Parse(token) ?? throw new ArgumentException(BearerToken.Rule, nameof(token));
        return new("a token", _ => new ProvidedTokens(_ => ValueTask.FromResult(trimmed))) { FixedToken = trimmed };
    }

    /// <summary>For tokens that change, such as the JWTs of an OpenID Connect provider.</summary>
    /// <remarks>
    /// If the callback keeps throwing, the reply is <c>Unavailable</c>, and names only the type of the exception.
    /// </remarks>
    /// <param name="getToken">
    /// Returns a valid token, always for the same user. It is called for each HTTP request, possibly from several
    /// threads at once, so it should cache its token. If it throws, the request is not sent, and the client tries again
    /// as it does for a node that it cannot reach.
    /// </param>
    public static KvCredentials FromTokenProvider(Func<CancellationToken, ValueTask<string>> getToken)
    {
        ArgumentNullException.ThrowIfNull(getToken);
        return new("a token provider", _ => new ProvidedTokens(getToken));
    }

    /// <summary>Null unless these credentials are one token that never changes.</summary>
    internal string? FixedToken { get; private init; }

    /// <summary>Says what kind of credentials these are, without the secret.</summary>
    public override string ToString() => _description;

    /// <summary>Each client has its own source, because a session is valid in only one cluster.</summary>
    internal ITokenSource Open(SendAnonymously send) => _open(send);
}
