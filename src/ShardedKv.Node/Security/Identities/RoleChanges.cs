using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;
using ShardedKv.Node.Security.Authorization;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Decides changes to roles. Each method returns the next state, or throws a <see cref="RefusalException"/>.
/// </summary>
internal static class RoleChanges
{
    public static AccessState Add(AccessState state, RoleChangeDocument change)
    {
        var name = AccessInput.Name(change.Name);
        var same = Role.BuiltIn.Concat(state.Roles)
            .FirstOrDefault(role => role.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        return same is null
            ? Change(state with { Roles = state.Roles.Add(new(name, Permissions.None, [])) }, change)
            : throw RefusalException.Conflict($"The role '{same.Name}' already exists.");
    }

    public static AccessState Change(AccessState state, RoleChangeDocument change)
    {
        var role = Changeable(state, change.Name);
        var removed = AccessInput.Permissions(change.RemovePermissions);
        if (AccessInput.WordsOf(removed & ~role.Permissions) is [var lacking, ..])
        {
            throw RefusalException.Conflict($"The role '{role.Name}' does not have the permission '{lacking}'.");
        }

        var kept = AccessInput.Items(change.RemoveGrants).Select(AccessInput.Grant).Aggregate(role.Grants, Without);
        var next = role with
        {
            Permissions = (role.Permissions & ~removed) | AccessInput.Permissions(change.AddPermissions),
            Grants = AccessInput.Items(change.AddGrants).Select(AccessInput.Grant).Aggregate(kept, With),
            RateLimit = AccessInput.RateLimit(change.RateLimit, role.RateLimit),
        };
        return state with { Roles = state.Roles.Replace(role, next) };
    }

    /// <summary>Nobody keeps the role's name, so a later role with that name starts without members.</summary>
    public static AccessState Delete(AccessState state, string name) => state with
    {
        Roles = state.Roles.Remove(Changeable(state, name)),
        Users = [.. state.Users.Select(user => user with { Roles = user.Roles.Remove(name) })],
        Provider = state.Provider is { } provider
            ? provider with { Groups = provider.Groups.RemoveAll(group => group.Role == name) }
            : null,
    };

    public static Role Existing(AccessState state, string name) =>
        state.FindRole(name) ?? throw RefusalException.Conflict($"There is no role '{QuotedText.Excerpt(name)}'.");

    private static Role Changeable(AccessState state, string name) => Role.BuiltIn.Any(role => role.Name == name)
        ? throw RefusalException.Conflict($"The role '{name}' is built in and cannot be changed. Add a new role.")
        : Existing(state, name);

    private static ImmutableArray<Grant> With(ImmutableArray<Grant> grants, Grant added) =>
        SamePrefix(grants, added) is { } old
            ? grants.Replace(old, old with { Rights = old.Rights | added.Rights })
            : grants.Add(added);

    /// <summary>A mistyped prefix is an error, or the administrator would believe that the right is gone.</summary>
    private static ImmutableArray<Grant> Without(ImmutableArray<Grant> grants, Grant removed)
    {
        if (SamePrefix(grants, removed) is not { } old || !old.Rights.HasFlag(removed.Rights))
        {
            var subject = DataPart.Of(removed)?.ToString()
                ?? $"exactly the prefix '{QuotedText.Excerpt(Encoding.UTF8.GetString(removed.Prefix))}'";
            throw RefusalException.Conflict(
                $"The role has no grant to {QuotedText.Listed(AccessInput.WordsOf(removed.Rights))} {subject}.");
        }

        var left = old.Rights & ~removed.Rights;
        return left == KeyRights.None ? grants.Remove(old) : grants.Replace(old, old with { Rights = left });
    }

    private static Grant? SamePrefix(ImmutableArray<Grant> grants, Grant other) =>
        grants.FirstOrDefault(grant => grant.Prefix.AsSpan().SequenceEqual(other.Prefix));
}
