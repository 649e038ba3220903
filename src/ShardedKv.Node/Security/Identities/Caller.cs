using System.Collections.Immutable;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Who sends a request, and what they may do.</summary>
internal sealed record Caller(Rights Rights)
{
    /// <summary>A caller of endpoints that have no access control of their own.</summary>
    public static readonly Caller Unrestricted = new(Rights.All);

    /// <summary>Null if the caller is anonymous.</summary>
    public Credential? Credential { get; init; }

    /// <summary>Null if the caller is anonymous.</summary>
    public UserScope? Scope { get; init; }

    /// <summary>While no login is required, <see cref="Rights"/> go beyond these.</summary>
    public ImmutableArray<Role> Roles { get; init; } = [];

    /// <summary>The most requests per second; null for no limit.</summary>
    public int? RateLimit { get; init; }

    /// <summary>The version of users and roles that the rights come from; null in an application.</summary>
    public AccessDirectory? Directory { get; init; }
}

/// <summary>A proof of identity whose secret has been checked. It can still expire or be revoked.</summary>
/// <param name="User">The user's name.</param>
internal sealed record Credential(LoginMethod Method, string User, DateTimeOffset Expires)
{
    /// <summary>The id of the API token or session, or the provider's id of the user.</summary>
    public string? Id { get; init; }

    /// <summary>The stamp that the user or the provider had when the secret was checked.</summary>
    public string? Stamp { get; init; }

    /// <summary>The user's groups at the provider.</summary>
    public ImmutableArray<string> Groups { get; init; } = [];

    /// <summary>Tells whether the provider has withdrawn the key that signed the JWT; null for other methods.</summary>
    public Func<bool>? IsKeyWithdrawn { get; init; }

    public string MethodName => Method.ToString().ToLowerInvariant();

    public bool HasEnded(DateTimeOffset now) => Expires <= now || IsKeyWithdrawn?.Invoke() == true;
}

internal enum LoginMethod
{
    Password,
    Session,
    Token,
    Certificate,
    Provider,
    Recovery,
    Application,
}
