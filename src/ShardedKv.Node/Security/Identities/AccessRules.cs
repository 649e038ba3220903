using System.Globalization;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Identities;

/// <summary>What must hold after every change of users, roles and tokens.</summary>
internal static class AccessRules
{
    public const int BytesMax = AccessState.BytesMax;

    /// <returns>The next state, which may still be too large.</returns>
    /// <exception cref="RefusalException">The change is refused.</exception>
    public static AccessState Apply(AccessState state, Func<AccessState, AccessState> change, DateTimeOffset now)
    {
        var next = change(state);
        if (LocksEveryoneOut(next, now) && !LocksEveryoneOut(state, now))
        {
            throw RefusalException.Conflict(
                "A cluster that requires a login needs at least one administrator who can log in. "
                + "Add one first, for example with 'skv user add NAME --role admin'.");
        }

        return next;
    }

    /// <returns>As few expired tokens as must go for <paramref name="next"/> to fit, in the order of their expiry.
    /// </returns>
    /// <exception cref="RefusalException">The expired tokens take too little room.</exception>
    public static List<ApiToken> TokensInTheWay(AccessState state, AccessState next, DateTimeOffset now)
    {
        // Taking rights away must always be possible, and "false" is one byte longer than "true".
        var size = next.Size();
        if (size <= BytesMax || size <= state.Size() + 1)
        {
            return [];
        }

        var tokens = new List<ApiToken>();
        foreach (var token in next.Tokens.Where(token => token.Expires <= now).OrderBy(token => token.Expires))
        {
            tokens.Add(token);
            size -= SizeOf(token);
            if (size <= BytesMax)
            {
                return tokens;
            }
        }

        throw Full("Delete some first.");
    }

    /// <summary>The refusal for a state whose expired tokens would make room, if the clock could be trusted.</summary>
    public static RefusalException ExpiryUnconfirmed(AccessState state, DateTimeOffset now)
    {
        var last = state.Tokens.Where(token => token.Expires <= now).MaxBy(token => token.Expires)!;
        return Full(
            "Expired tokens would make room, but too few clocks confirm that they have expired. If "
            + last.Expires.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture)
            + $" UTC is in the past, delete them with 'skv token revoke {last.Id} --and-older'. "
            + "Otherwise correct this node's clock.");
    }

    /// <param name="clocks">One for each node of the cluster; null for a node that did not answer.</param>
    /// <returns>The latest time that a majority of the nodes, and at least two, have reached.</returns>
    public static DateTimeOffset AgreedTime(IReadOnlyCollection<DateTimeOffset?> clocks) =>
        clocks.OrderDescending().ElementAtOrDefault(Math.Max(1, clocks.Count / 2)) ?? DateTimeOffset.MinValue;

    private static RefusalException Full(string remedy) => RefusalException.Conflict(
        $"Users, roles and tokens can take at most {BytesMax / 1024} KiB together. {remedy}");

    /// <summary>The token's size in a list, with its comma.</summary>
    private static int SizeOf(ApiToken token) =>
        (AccessState.Empty with { Tokens = [token] }).Size() - AccessState.Empty.Size() + 1;

    private static bool LocksEveryoneOut(AccessState state, DateTimeOffset now) =>
        state.IsLoginRequired && !state.HasAdministrator(now);
}
