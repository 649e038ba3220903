using ShardedKv.Core.Operations;

namespace ShardedKv.Core.Security;

/// <summary>Decides what a cluster's users, roles and tokens are after those of a backup were restored.</summary>
/// <remarks>The rule is that of keys: what the backup has becomes as it has it, and everything else stays. A restore
/// never stops a cluster from requiring a login. Repeating it changes nothing but the key for sessions.</remarks>
/// <param name="Saved">From <see cref="SavedAccess.Read"/>.</param>
/// <param name="Overwrite">Allows replacing what the cluster has under the same name.</param>
/// <param name="SigningKey">A new random key.</param>
/// <param name="Stamp">A new random text.</param>
internal sealed record AccessRestore(AccessState Saved, bool Overwrite, byte[] SigningKey, string Stamp)
{
    public const string Warning =
        "Passwords, tokens and rights that were revoked after the backup are valid again, so review the users and "
        + "tokens. All sessions have ended, because the cluster has a new key for them.";

    private const int NamesShownMax = 5;

    /// <summary>The administrator who asks for the restore. That user stays as it is, and so is not locked out.
    /// </summary>
    public string? Caller { get; init; }

    /// <summary>Whether the backup has the <see cref="Caller"/> too, but not as the cluster has it.</summary>
    public bool KeepsCaller(AccessState state) =>
        Caller is not null && Saved.FindUser(Caller) is { } saved && Differs(state.FindUser(Caller), saved);

    /// <exception cref="BackupException">The restore is refused.</exception>
    public AccessState Apply(AccessState state, DateTimeOffset now)
    {
        if (!Overwrite && Replaced(state) is [_, ..] replaced)
        {
            throw Refused(
                "The backup would replace what the cluster has, such as "
                + $"{string.Join(", ", replaced.Take(NamesShownMax))}. "
                + "Delete these first, or use the option to overwrite.");
        }

        var next = Merge(state);
        if (!Fits(next, state))
        {
            // Even if the clock is wrong, nothing is lost, because the backup still has these tokens.
            var unexpired = Saved with { Tokens = Saved.Tokens.RemoveAll(token => token.Expires <= now) };
            next = (this with { Saved = unexpired }).Merge(state);
        }

        if (!Fits(next, state))
        {
            throw Refused(
                $"Users, roles and tokens can take at most {AccessState.BytesMax / 1024} KiB together, and those of "
                + "the backup do not fit beside the cluster's. Delete some of the cluster's first.");
        }

        if ((Twin(next.Users.Select(user => user.Name)) ?? Twin(next.Roles.Select(role => role.Name))) is { } twin)
        {
            throw Refused($"The backup spells '{twin}' with other capital letters. Delete the cluster's first.");
        }

        return next.HasAdministrator(now) || !(next.IsLoginRequired || state.HasAdministrator(now))
            ? next
            : throw Refused(
                "After the restore, no administrator could log in. Add one whose name the backup does not have, "
                + "for example with 'skv user add NAME --role admin'.");
    }

    private static BackupException Refused(string reason) => new(BackupFailure.Refused, reason);

    private static bool Fits(AccessState next, AccessState state) =>
        next.Size() <= Math.Max(AccessState.BytesMax, state.Size());

    /// <returns>The last of the names that differ only in their capital letters; null if there are none.</returns>
    private static string? Twin(IEnumerable<string> names) =>
        names.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1)?.Last();

    private static bool Differs(User? own, User saved) =>
        own is not null && Differ(AccessState.Empty with { Users = [own] }, AccessState.Empty with { Users = [saved] });

    private static bool Differs(Role? own, Role saved) =>
        own is not null && Differ(AccessState.Empty with { Roles = [own] }, AccessState.Empty with { Roles = [saved] });

    private static bool Differs(IdentityProvider? own, IdentityProvider? saved) => own is not null && saved is not null
        && Differ(AccessState.Empty with { Provider = own }, AccessState.Empty with { Provider = saved });

    /// <summary>Records compare their lists by reference, so their saved forms are compared.</summary>
    private static bool Differ(AccessState one, AccessState other) =>
        !SavedAccess.Write(one).AsSpan().SequenceEqual(SavedAccess.Write(other));

    private List<string> Replaced(AccessState state) =>
    [
        .. Saved.Users.Where(user => user.Name != Caller && Differs(state.FindUser(user.Name), user))
            .Select(user => $"the user '{user.Name}'"),
        .. Saved.Roles.Where(role => Differs(state.FindRole(role.Name), role))
            .Select(role => $"the role '{role.Name}'"),
        .. Differs(state.Provider, Saved.Provider) ? ["the provider"] : Array.Empty<string>(),
    ];

    private AccessState Merge(AccessState state)
    {
        var users = Saved.Users.Where(user => user.Name != Caller).UnionBy(state.Users, user => user.Name).ToList();
        var ids = users.ToDictionary(user => user.Name, user => user.Id);

        // A token must not pass to another user of the same name, who may have more rights. An administrator could
        // gain every right anyway, so the tokens of one may pass to the caller.
        var own = state.Tokens.Where(token => state.FindUser(token.User)?.Id == ids.GetValueOrDefault(token.User));
        var saved = Saved.Tokens.Where(
            token => token.User != Caller || Saved.IsAdministrator(Saved.FindUser(token.User)!));

        // Nodes remember the sessions whose signatures they have checked, so it takes a new stamp to end those.
        return new AccessState(
            state.IsLoginRequired || Saved.IsLoginRequired,
            SigningKey,
            [.. users.Select(user => user with { Stamp = Stamp })],
            [.. Saved.Roles.UnionBy(state.Roles, role => role.Name)],
            [.. own.UnionBy(saved, token => token.Id)],
            [],
            Saved.Provider?.Replacing(state.Provider, Stamp) ?? state.Provider);
    }
}
