namespace ShardedKv.Node.Security;

/// <summary>What must hold after every change of users, roles and tokens.</summary>
internal static class AccessRules
{
    /// <summary>The meta group sends the whole state to every node with each change.</summary>
    public const int BytesMax = 512 * 1024;

    /// <summary>A logout is kept so long after its session has expired, for nodes whose clocks are behind.</summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromHours(1);

    /// <exception cref="RefusalException">The change is refused.</exception>
    public static AccessState Apply(AccessState state, Func<AccessState, AccessState> change, DateTimeOffset now)
    {
        var before = state with
        {
            Tokens = state.Tokens.RemoveAll(token => token.Expires <= now),
            Logouts = state.Logouts.RemoveAll(logout => logout.Expires + ClockDifferenceMax <= now),
        };
        var next = change(before);
        if (LocksEveryoneOut(next) && !LocksEveryoneOut(before))
        {
            throw RefusalException.Conflict(
                "A cluster that requires a login needs at least one administrator who can log in. "
                + "Add one first, for example with 'skv user add NAME --role admin'.");
        }

        // Taking rights away must always be possible, and "false" is one byte longer than "true".
        return SizeOf(next) is var size and > BytesMax && size > SizeOf(before) + 1
            ? throw RefusalException.Conflict(
                $"Users, roles and tokens can take at most {BytesMax / 1024} KiB together. Delete some first.")
            : next;
    }

    /// <summary>Logouts have a limit of their own.</summary>
    private static int SizeOf(AccessState state) => (state with { Logouts = [] }).Encode().Length;

    private static bool LocksEveryoneOut(AccessState state) => state.IsLoginRequired && !state.Users.Any(user =>
        user.Roles.Any(role => state.FindRole(role)?.Permissions.HasFlag(Permissions.Administer) == true)
        && (user.PasswordHash is not null || user.Certificate || state.Tokens.Any(token => token.User == user.Name)));
}
