using Microsoft.AspNetCore.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>Decides a request by its route, before its body is read.</summary>
internal static class RouteRules
{
    /// <returns>Null if the request may go on.</returns>
    public static Rejected? Refusal(Caller caller, HttpRoute route) => route.Rule switch
    {
        RouteRule.Public or RouteRule.Health => null,
        _ when caller.Credential is null && caller.Rights.IsEmpty =>
            caller.Directory?.State is { IsLoginRequired: true, Users.IsEmpty: true }
                ? Refusals.NoUsers
                : Refusals.NotLoggedIn,
        RouteRule.LoggedIn or RouteRule.Keys => null,
        RouteRule.Monitor => Needs(caller, Permissions.Monitor),
        RouteRule.Operate => Needs(caller, Permissions.Operate),
        RouteRule.Administer => Needs(caller, Permissions.Administer),
        RouteRule.Export => Needs(caller, Permissions.Backup) ?? OnAllKeys(caller, Access.Read),
        RouteRule.Restore => Needs(caller, Permissions.Backup) ?? OnAllKeys(caller, Access.Write),
        RouteRule.RestorePart => Needs(caller, Permissions.Backup),
        _ => throw new ArgumentException($"No rule decides the route {route.Id}.", nameof(route)),
    };

    /// <summary>Checks the key in the target, so that an upload is refused before its first part and not after its
    /// last. <see cref="AuthorizedStore"/> checks the whole footprint later.</summary>
    /// <inheritdoc cref="Refusal"/>
    public static Rejected? KeyRefusal(Caller caller, string method, in RequestTarget target) =>
        Key.TryOf(target.Key, out var key) && !ReservedKeys.Contains(key.Span)
            ? Refusals.Of(caller, Touch.OfKey(key, method == HttpMethods.Get ? Access.Read : Access.Write))
            : null;

    /// <summary>Whether the audit log records the route's requests when they are allowed.</summary>
    public static bool IsAdministration(HttpRoute route) => route.Rule is RouteRule.Export or RouteRule.Restore
        || route.Resource == Resource.Repair
        || (route.Method != HttpMethods.Get && route.Rule is RouteRule.Operate or RouteRule.Administer);

    private static Rejected? Needs(Caller caller, Permissions permission) =>
        caller.Rights.Permissions.HasFlag(permission) ? null : Refusals.Lacks(caller, permission);

    private static Rejected? OnAllKeys(Caller caller, Access access) =>
        Refusals.Of(caller, Touch.OfRange(KeyRange.All, access));
}
