using System.Collections.Immutable;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Security.Identities;

/// <summary>One version of the <see cref="AccessState"/>, indexed to say what a credential is worth.</summary>
internal sealed class AccessDirectory
{
    private readonly Dictionary<string, User> _users;
    private readonly Dictionary<string, Role> _roles;
    private readonly Dictionary<string, ApiToken> _tokens;
    private readonly HashSet<string> _logouts;

    /// <param name="alwaysRequiresLogin">The node's own setting.</param>
    public AccessDirectory(long version, AccessState state, bool alwaysRequiresLogin)
    {
        (Version, State, IsLoginRequired) = (version, state, state.IsLoginRequired || alwaysRequiresLogin);
        _users = state.Users.ToDictionary(user => user.Name, StringComparer.Ordinal);
        _roles = Role.BuiltIn.Concat(state.Roles).ToDictionary(role => role.Name, StringComparer.Ordinal);
        _tokens = state.Tokens.ToDictionary(token => token.Id, StringComparer.Ordinal);
        _logouts = state.Logouts.Select(logout => logout.Session).ToHashSet(StringComparer.Ordinal);
        Anonymous = new Caller(IsLoginRequired ? Rights.None : Rights.All) { Directory = this };
    }

    public long Version { get; }

    public AccessState State { get; }

    public bool IsLoginRequired { get; }

    public Caller Anonymous { get; }

    public User? FindUser(string name) => _users.GetValueOrDefault(name);

    public ApiToken? FindToken(string id) => _tokens.GetValueOrDefault(id);

    /// <returns>The same caller if nothing has changed, or <see cref="Anonymous"/> if its credential has ended.
    /// </returns>
    public Caller Refresh(Caller caller, DateTimeOffset now) =>
        ReferenceEquals(caller.Directory, this) && caller.Credential?.HasEnded(now) != true
            ? caller
            : Resolve(caller.Credential, now);

    /// <returns><see cref="Anonymous"/> if there is no credential, or if it has expired or was revoked.</returns>
    public Caller Resolve(Credential? credential, DateTimeOffset now) => credential switch
    {
        null => Anonymous,
        _ when credential.HasEnded(now) => Anonymous,
        { Method: LoginMethod.Recovery } => CallerOf(credential, "recovery", [Role.Admin.Name]),
        { Method: LoginMethod.Provider } when State.Provider is { } provider && provider.Stamp == credential.Stamp =>
            CallerOf(
                credential,
                $"provider {provider.Issuer} {credential.Id}",
                provider.Groups.Where(group => credential.Groups.Contains(group.Group)).Select(group => group.Role)),
        _ when FindUser(credential.User) is { } user && Identifies(credential, user) =>
            CallerOf(credential, $"user {user.Id}", user.Roles, user.RateLimit),
        _ => Anonymous,
    };

    private bool Identifies(Credential credential, User user) => credential.Method switch
    {
        LoginMethod.Password => credential.Stamp == user.Stamp,
        LoginMethod.Session => credential.Stamp == user.Stamp && !_logouts.Contains(credential.Id!),
        LoginMethod.Token => _tokens.ContainsKey(credential.Id!),
        LoginMethod.Certificate => user.Certificate,
        _ => false,
    };

    /// <remarks>A user has a scope before a login is required, so that locks and retries outlast that change.</remarks>
    private Caller CallerOf(Credential credential, string identity, IEnumerable<string> names, int? ownLimit = null)
    {
        ImmutableArray<Role> roles = [.. names.Distinct().Select(_roles.GetValueOrDefault).OfType<Role>()];
        return new Caller(IsLoginRequired ? Rights.Of(roles) : Rights.All)
        {
            Credential = credential,
            Scope = UserScope.Of(identity),
            Roles = roles,
            RateLimit = ownLimit ?? roles.Max(role => role.RateLimit),
            Directory = this,
        };
    }
}
