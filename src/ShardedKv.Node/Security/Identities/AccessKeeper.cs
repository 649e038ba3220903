using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Applies this node's changes, one at a time, and deletes the tokens and logouts that have surely expired.
/// </summary>
/// <remarks>A wrong clock can be put right, but a deleted token is lost, and a deleted logout revives its session. So
/// this node's wall clock is never enough. Either the node has itself timed the whole lifetime, or the room is needed
/// and most nodes agree. Lifetimes are not stored, so a restart forgets them. That is why whatever the node has timed
/// goes at the next change, and does not wait until its room is needed.</remarks>
/// <param name="readClocks">Asks every node of the cluster for its time of day.</param>
internal sealed class AccessKeeper(
    TimeProvider time, TimeSpan sessionLifetime, Func<Task<DateTimeOffset?[]>> readClocks)
{
    /// <summary>A logout is kept at least so long after its session has expired, for nodes whose clocks are behind.
    /// </summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromHours(1);

    private readonly SteadyClock _steady = new(time);

    // When each lifetime is over, by the steady clock. Only what the last change has seen has an entry.
    private Dictionary<string, DateTimeOffset?> _tokenEnds = [];
    private Dictionary<string, DateTimeOffset?> _logoutEnds = [];

    private DateTimeOffset _agreed = DateTimeOffset.MinValue;

    /// <exception cref="RefusalException">The change is refused.</exception>
    public async Task<AccessState> ApplyAsync(AccessState state, Func<AccessState, AccessState> change)
    {
        var now = time.GetUtcNow();
        var before = WithoutOutlived(state, now);
        if (before.Logouts.Length >= UserChanges.LogoutsMax
            && before.Logouts.MinBy(logout => logout.Expires) is { } oldest
            && await IsAgreedPastAsync(oldest.Expires + ClockDifferenceMax).ConfigureAwait(false))
        {
            before = before with { Logouts = before.Logouts.Remove(oldest) };
        }

        var next = AccessRules.Apply(before, change, now);
        if (AccessRules.TokensInTheWay(before, next, now) is [.., var last] expired)
        {
            next = await IsAgreedPastAsync(last.Expires).ConfigureAwait(false)
                ? next with { Tokens = next.Tokens.RemoveRange(expired) }
                : throw AccessRules.ExpiryUnconfirmed(next, now);
        }

        TimeLifetimes(state, next);
        return next;
    }

    private AccessState WithoutOutlived(AccessState state, DateTimeOffset now)
    {
        var steadyNow = _steady.Now;
        return state with
        {
            Tokens = state.Tokens.RemoveAll(
                token => token.Expires <= now && _tokenEnds.GetValueOrDefault(token.Id) <= steadyNow),
            Logouts = state.Logouts.RemoveAll(logout =>
                logout.Expires + ClockDifferenceMax <= now
                && _logoutEnds.GetValueOrDefault(logout.Session) <= steadyNow),
        };
    }

    /// <summary>Both states count, because the change may yet fail to be stored.</summary>
    private void TimeLifetimes(AccessState state, AccessState next)
    {
        var steadyNow = _steady.Now;
        _tokenEnds = state.Tokens.UnionBy(next.Tokens, token => token.Id).ToDictionary(
            token => token.Id, token => _tokenEnds.GetValueOrDefault(token.Id) ?? steadyNow + token.Lifetime);
        _logoutEnds = state.Logouts.UnionBy(next.Logouts, logout => logout.Session).ToDictionary(
            logout => logout.Session,
            logout => (DateTimeOffset?)(_logoutEnds.GetValueOrDefault(logout.Session)
                ?? steadyNow + sessionLifetime + ClockDifferenceMax));
    }

    /// <summary>The steady clock guards against a time server that sets all clocks forward at once.</summary>
    private async Task<bool> IsAgreedPastAsync(DateTimeOffset moment)
    {
        if (moment > time.GetUtcNow() || moment > _steady.Now)
        {
            return false;
        }

        if (moment > _agreed)
        {
            _agreed = AccessRules.AgreedTime(await readClocks().ConfigureAwait(false));
        }

        return moment <= _agreed;
    }
}
