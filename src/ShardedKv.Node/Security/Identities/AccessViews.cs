using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Shows users, roles and tokens as the HTTP API has them, without their secrets.</summary>
internal static class AccessViews
{
    public static AccessDocument Of(AccessState state, DateTimeOffset now) => new()
    {
        LoginRequired = state.IsLoginRequired,
        Users = [.. state.Users.OrderBy(user => user.Name, StringComparer.Ordinal).Select(Of)],
        Roles = [.. Role.BuiltIn.Concat(state.Roles).OrderBy(role => role.Name, StringComparer.Ordinal).Select(Of)],
        Tokens = [.. state.Tokens.Where(token => token.Expires > now).Select(Of)],
        Provider = state.Provider is { } provider ? Of(provider) : null,
    };

    public static CallerDocument Of(Caller caller) => new()
    {
        LoginRequired = caller.Directory?.IsLoginRequired == true,
        User = caller.Credential?.User,
        Method = caller.Credential?.MethodName,
        Roles = [.. caller.Roles.Select(role => role.Name)],
        Permissions = AccessInput.WordsOf(caller.Rights.Permissions),
        Grants = [.. caller.Rights.Grants.Select(Of)],
    };

    public static ApiTokenDocument Of(ApiToken token) =>
        new() { Id = token.Id, User = token.User, Description = token.Description, Expires = token.Expires };

    private static UserDocument Of(User user) => new()
    {
        Name = user.Name,
        Roles = [.. user.Roles],
        HasPassword = user.PasswordHash is not null,
        Certificate = user.Certificate,
        RateLimit = user.RateLimit,
    };

    private static RoleDocument Of(Role role) => new()
    {
        Name = role.Name,
        BuiltIn = Role.BuiltIn.Contains(role),
        Permissions = AccessInput.WordsOf(role.Permissions),
        Grants = [.. role.Grants.Select(Of)],
        RateLimit = role.RateLimit,
    };

    private static GrantDocument Of(Grant grant)
    {
        var (text, base64) = BytesJson.Split(grant.Prefix);
        var part = DataPart.Of(grant);

        // Older clients would take a grant without a prefix for one on all keys.
        return new()
        {
            Prefix = text,
            Prefix64 = base64,
            Journal = part is { Kind: DataPart.JournalKind } ? part.Name : null,
            Collection = part is { Kind: DataPart.CollectionKind } ? part.Name : null,
            Queue = part is { Kind: DataPart.QueueKind } ? part.Name : null,
            Rights = AccessInput.WordsOf(grant.Rights),
        };
    }

    private static ProviderDocument Of(IdentityProvider provider) => new()
    {
        Issuer = provider.Issuer,
        Audience = provider.Audience,
        UserClaim = provider.UserClaim,
        GroupsClaim = provider.GroupsClaim,
        Groups = [.. provider.Groups.Select(group => new GroupRoleDocument { Group = group.Group, Role = group.Role })],
    };
}
