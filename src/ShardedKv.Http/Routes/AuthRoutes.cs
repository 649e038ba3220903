using System.Collections.Immutable;
using ShardedKv.Http.Json;

namespace ShardedKv.Http.Routes;

/// <summary>The routes for logins, and for the administration of users, roles and tokens.</summary>
internal static class AuthRoutes
{
    public static readonly HttpRoute Caller = Route(
        "GET", "/v1/auth/me", "getCaller", RouteRule.Public,
        "Show the caller's identity and rights",
        "Also says whether the node requires a login. Invalid credentials count as none.",
        answer: typeof(CallerDocument));

    public static readonly HttpRoute LogIn = Route(
        "POST", "/v1/auth/login", "logIn", RouteRule.Public,
        "Log in",
        "Returns a token that every node accepts. It works while the meta group has no leader.",
        body: typeof(LoginDocument),
        answer: typeof(LoginAnswerDocument));

    public static readonly HttpRoute LogOut = Route(
        "POST", "/v1/auth/logout", "logOut", RouteRule.Public,
        "Log out",
        "Revokes the request's token if a password login issued it, and removes the cookie.");

    public static readonly HttpRoute ChangePassword = Route(
        "POST", "/v1/auth/password", "changePassword", RouteRule.LoggedIn,
        "Change the caller's password",
        "All sessions of the user end, including the caller's.",
        body: typeof(PasswordChangeDocument));

    public static readonly HttpRoute Show = Route(
        "GET", "/v1/auth", "getAccess", RouteRule.Administer,
        "List users, roles and API tokens",
        "Returns the copy that this node enforces.",
        answer: typeof(AccessDocument));

    public static readonly HttpRoute Enable = Route(
        "POST", "/v1/auth/enable", "requireLogin", RouteRule.Administer,
        "Require a login",
        "The caller must be logged in as an administrator, so that nobody is locked out.");

    public static readonly HttpRoute Disable = Route(
        "POST", "/v1/auth/disable", "allowAnonymous", RouteRule.Administer,
        "Stop requiring a login",
        "Anyone may then do anything. Users, roles and tokens are kept.");

    public static readonly HttpRoute AddUser = Route(
        "POST", "/v1/auth/users/add", "addUser", RouteRule.Administer,
        "Add a user",
        "It is refused if the user exists.",
        body: typeof(UserChangeDocument));

    public static readonly HttpRoute ChangeUser = Route(
        "POST", "/v1/auth/users/change", "changeUser", RouteRule.Administer,
        "Change a user",
        "Changes the password, the roles or the limit of an existing user.",
        body: typeof(UserChangeDocument));

    public static readonly HttpRoute DeleteUser = Route(
        "POST", "/v1/auth/users/delete", "deleteUser", RouteRule.Administer,
        "Delete a user",
        "The user's sessions, tokens and open watches end.",
        body: typeof(NameDocument));

    public static readonly HttpRoute AddRole = Route(
        "POST", "/v1/auth/roles/add", "addRole", RouteRule.Administer,
        "Add a role",
        "It is refused if the role exists.",
        body: typeof(RoleChangeDocument));

    public static readonly HttpRoute ChangeRole = Route(
        "POST", "/v1/auth/roles/change", "changeRole", RouteRule.Administer,
        "Change a role",
        "Grants and revokes rights. Open watches end if they are no longer allowed.",
        body: typeof(RoleChangeDocument));

    public static readonly HttpRoute DeleteRole = Route(
        "POST", "/v1/auth/roles/delete", "deleteRole", RouteRule.Administer,
        "Delete a role",
        "All users, and the provider's groups, lose it.",
        body: typeof(NameDocument));

    public static readonly HttpRoute CreateToken = Route(
        "POST", "/v1/auth/tokens/create", "createToken", RouteRule.Administer,
        "Create an API token",
        "The cluster keeps only a hash of the token, so it cannot show the token again.",
        body: typeof(ApiTokenRequestDocument),
        answer: typeof(ApiTokenDocument));

    public static readonly HttpRoute RevokeToken = Route(
        "POST", "/v1/auth/tokens/revoke", "revokeToken", RouteRule.Administer,
        "Revoke an API token",
        "Watches that were opened with the token end.",
        body: typeof(ApiTokenIdDocument));

    public static readonly HttpRoute SetProvider = Route(
        "POST", "/v1/auth/provider/set", "setProvider", RouteRule.Administer,
        "Accept the JWTs of an OpenID Connect provider",
        "Replaces the previous provider. Each node fetches the provider's public keys.",
        body: typeof(ProviderDocument));

    public static readonly HttpRoute RemoveProvider = Route(
        "POST", "/v1/auth/provider/remove", "removeProvider", RouteRule.Administer,
        "Stop accepting the provider's JWTs",
        "Watches that were opened with its tokens end.");

    public static readonly HttpRoute Save = Route(
        "POST", "/v1/auth/save", "saveAccess", RouteRule.Administer,
        "Save users, roles and API tokens for a backup",
        "Changes nothing. Keep the response secret, because it has the hashes of passwords.",
        answer: typeof(SavedAccessDocument));

    public static readonly HttpRoute Restore = Route(
        "POST", "/v1/auth/restore", "restoreAccess", RouteRule.Administer,
        "Restore users, roles and API tokens",
        "Other users stay, and so does the caller's own. Revoked credentials can return, and all sessions end.",
        body: typeof(AccessRestoreDocument),
        answer: typeof(AccessRestoredDocument));

    public static readonly ImmutableArray<HttpRoute> All =
    [
        Caller, LogIn, LogOut, ChangePassword, Show, Enable, Disable, AddUser, ChangeUser, DeleteUser, AddRole,
        ChangeRole, DeleteRole, CreateToken, RevokeToken, SetProvider, RemoveProvider, Save, Restore,
    ];

    /// <param name="answer">Null for the usual response to a change.</param>
    private static HttpRoute Route(
        string method,
        string path,
        string id,
        RouteRule rule,
        string summary,
        string description,
        Type? body = null,
        Type? answer = null) => new(method, path, Resource.Auth, id)
        {
            Tag = RouteTags.Auth,
            Rule = rule,
            Summary = summary,
            Description = description,
            Body = body is null ? null : new(body),
            Responses = () =>
            [
                new(200, "The request succeeded.") { Contents = [new(answer ?? typeof(AccessChangedDocument))] },
                Responses.Malformed, Responses.AccessRefused, Responses.NothingDone,
                .. method == "GET" ? [] : OfChanges,
            ],
        };

    private static ImmutableArray<Response> OfChanges =>
    [
        Responses.BodyStalled, Responses.TooLarge, Responses.BodyNotTaken, Responses.NotKnownYet,
        Responses.OutcomeUnknown,
    ];
}
