using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Decides changes to users, their API tokens and their sessions. Each method returns the next state, or
/// throws a <see cref="RefusalException"/>.</summary>
internal static class UserChanges
{
    /// <summary>Beyond so many, a logout ends all sessions of its user, which takes no space.</summary>
    public const int LogoutsMax = 1_024;

    /// <param name="passwordHash">Of the change's password; null if it has none.</param>
    /// <param name="stamp">A new random text.</param>
    public static AccessState Add(AccessState state, UserChangeDocument change, string? passwordHash, string stamp)
    {
        var name = AccessInput.Name(change.Name);
        if (state.Users.FirstOrDefault(user => user.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } same)
        {
            throw RefusalException.Conflict($"The user '{same.Name}' already exists.");
        }

        return Change(state with { Users = state.Users.Add(new(name, stamp, stamp, [])) }, change, passwordHash, stamp);
    }

    /// <inheritdoc cref="Add"/>
    public static AccessState Change(AccessState state, UserChangeDocument change, string? passwordHash, string stamp)
    {
        if (change.RemovePassword == true && passwordHash is not null)
        {
            throw RefusalException.Malformed("Give only one of `password` and `removePassword`.");
        }

        var user = Existing(state, change.Name);
        var added = AccessInput.Items(change.AddRoles).Select(name => RoleChanges.Existing(state, name).Name);
        var removed = AccessInput.Items(change.RemoveRoles);
        if (removed.FirstOrDefault(role => !user.Roles.Contains(role)) is { } lacking)
        {
            throw RefusalException.Conflict(
                $"The user '{user.Name}' does not have the role '{QuotedText.Excerpt(lacking)}'.");
        }

        var next = user with
        {
            Roles = [.. user.Roles.Except(removed).Union(added).Order(StringComparer.Ordinal)],
            PasswordHash = change.RemovePassword == true ? null : passwordHash ?? user.PasswordHash,
            Certificate = change.Certificate ?? user.Certificate,
            RateLimit = AccessInput.RateLimit(change.RateLimit, user.RateLimit),
        };
        var endsSessions = next.PasswordHash != user.PasswordHash || (user.Certificate && !next.Certificate);
        return state with { Users = state.Users.Replace(user, endsSessions ? next with { Stamp = stamp } : next) };
    }

    public static AccessState Delete(AccessState state, string name) => state with
    {
        Users = state.Users.Remove(Existing(state, name)),
        Tokens = state.Tokens.RemoveAll(token => token.User == name),
    };

    public static AccessState AddToken(AccessState state, ApiToken token) =>
        state with { Tokens = state.Tokens.Add(token with { User = Existing(state, token.User).Name }) };

    public static AccessState RevokeToken(AccessState state, string id) =>
        state with { Tokens = state.Tokens.Remove(ExistingToken(state, id)) };

    /// <summary>Deletes an expired token and all that expired no later. The administrator chooses the token, so a clock
    /// that is ahead cannot add to them.</summary>
    public static AccessState RevokeTokenAndOlder(AccessState state, string id, DateTimeOffset now)
    {
        var last = state.Tokens.FirstOrDefault(token => token.Id == id)?.Expires ?? throw RefusalException.Conflict(
            "Nothing was revoked. No token has this id; it may have been deleted since a refusal named it. "
            + "Repeat the change that was refused. If it still needs room, its refusal names another token.");
        return last <= now
            ? state with { Tokens = state.Tokens.RemoveAll(token => token.Expires <= last) }
            : throw RefusalException.Conflict(
                "Nothing was revoked. Older tokens can be revoked only together with a token that has expired.");
    }

    /// <param name="stamp">A new random text.</param>
    public static AccessState LogOut(AccessState state, string name, Logout logout, string stamp)
    {
        var user = Existing(state, name);
        return state.Logouts.Length < LogoutsMax
            ? state with { Logouts = state.Logouts.Add(logout) }
            : state with { Users = state.Users.Replace(user, user with { Stamp = stamp }) };
    }

    private static ApiToken ExistingToken(AccessState state, string id) =>
        state.Tokens.FirstOrDefault(token => token.Id == id)
        ?? throw RefusalException.Conflict("No token has this id. It may have expired, or may be revoked already.");

    private static User Existing(AccessState state, string name) =>
        state.FindUser(name) ?? throw RefusalException.Conflict($"There is no user '{QuotedText.Excerpt(name)}'.");
}
