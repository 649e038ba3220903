using ShardedKv.Core.Security;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Tests.Security;

public sealed class AccessKeeperTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    private static readonly AccessState Secured = AccessState.Empty with
    {
        IsLoginRequired = true,
        Users = [new User("root", "id", "stamp", ["admin"], "hash")],
    };

    private static readonly AccessState FullOfLogouts = Secured with
    {
        Logouts =
            [.. Enumerable.Range(0, UserChanges.LogoutsMax).Select(at => new Logout($"{at}", Now.AddSeconds(at)))],
    };

    private readonly ManualClock _time = new();
    private int _questions;

    [Fact]
    public async Task A_state_at_its_limit_takes_nothing_more_but_can_lose_a_token()
    {
        var token = new ApiToken("id", "root", new byte[AccessRules.BytesMax], Now.AddDays(1));
        var full = Secured with { Tokens = [token, token with { Id = "small", Hash = [] }] };
        var keeper = Start(0);

        Assert.Contains("Delete some first", await RefusalAsync(keeper, full), StringComparison.Ordinal);
        Assert.Single((await keeper.ApplyAsync(full, state => UserChanges.RevokeToken(state, "small"))).Tokens);
    }

    [Fact]
    public async Task A_change_that_has_room_asks_no_clock_and_deletes_nothing_by_the_time_of_day()
    {
        var state = Secured with { Tokens = [Token("valid", days: 1)], Logouts = [new("ended", Now.AddHours(1))] };

        var next = await Start(30, 30, 30).ApplyAsync(state, AddRole);

        Assert.Equal(("valid", "ended"), (Assert.Single(next.Tokens).Id, Assert.Single(next.Logouts).Session));
        Assert.Equal(0, _questions);
    }

    [Theory]
    [InlineData(30), InlineData(30, 0), InlineData(30, 0, 0), InlineData(30, null, null)]
    [InlineData(30, 30, 0, 0), InlineData(30, 30, 0, null, null)]
    public async Task Clocks_that_were_always_ahead_delete_nothing_without_a_majority_of_at_least_two(
        int own, params int?[] others)
    {
        var keeper = Start(own, others);

        var refusal = await RefusalAsync(keeper, Filled(Token("valid", days: 1)));
        var next = await keeper.ApplyAsync(FullOfLogouts, LogOut);

        Assert.Contains("If 1970-01-02 00:00:00 UTC is in the past", refusal, StringComparison.Ordinal);
        Assert.Equal(("0", "new"), (next.Logouts[0].Session, next.Users[0].Stamp));
    }

    [Theory, InlineData(0, 0), InlineData(0, 0, null), InlineData(30, 0, -30), InlineData(0, 0, 0, null, -30)]
    public async Task A_majority_lets_as_few_tokens_go_as_must_and_the_oldest_first(int own, params int?[] others)
    {
        var full = Filled(Token("b", days: -2), Token("c", days: -1), Token("a", days: -3), Token("d", days: 1));
        var keeper = Start(own, others);

        var next = await keeper.ApplyAsync(full, state => UserChanges.AddToken(state, Token("e", days: 1)));
        next = await keeper.ApplyAsync(next, state => UserChanges.AddToken(state, Token("f", days: 1)));

        Assert.Equal(["c", "d", "e", "f"], next.Tokens.Select(token => token.Id));
        Assert.Equal((AccessRules.BytesMax, 1), (next.Encode().Length, _questions));
    }

    [Fact]
    public async Task A_majority_lets_the_oldest_logout_go()
    {
        var next = await Start(2, 2, null).ApplyAsync(FullOfLogouts, LogOut);

        Assert.Equal(UserChanges.LogoutsMax, next.Logouts.Length);
        Assert.Equal(("1", "stamp"), (next.Logouts[0].Session, next.Users[0].Stamp));
    }

    [Fact]
    public async Task Clocks_that_all_jump_forward_delete_no_token()
    {
        var keeper = Start(0, 30, 30);
        _time.Jump = TimeSpan.FromDays(30);

        var refusal = await RefusalAsync(keeper, Filled(Token("valid", days: 1)));

        Assert.Contains("correct this node's clock", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_node_deletes_its_own_token_after_the_lifetime_and_not_when_its_clock_jumps()
    {
        var keeper = Start(0);
        var (token, _) = ApiTokens.Issue(new() { User = "root", ExpiresAfterMs = 1_000 }, Now);
        var issued = await keeper.ApplyAsync(Secured, state => UserChanges.AddToken(state, token));
        var stored = AccessState.Decode(issued.Encode());

        _time.Jump = TimeSpan.FromDays(30);
        _time.Advance(TimeSpan.FromMilliseconds(999));
        var early = await keeper.ApplyAsync(stored, AddRole);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        var late = await keeper.ApplyAsync(stored, AddRole);

        Assert.Null(Assert.Single(early.Tokens).Lifetime);
        Assert.Empty(late.Tokens);
    }

    [Fact]
    public async Task A_single_node_forgets_logouts_that_it_has_known_for_an_hour_longer_than_a_session_lasts()
    {
        var keeper = Start(30);
        await keeper.ApplyAsync(FullOfLogouts, AddRole);

        _time.Advance(TimeSpan.FromHours(13) - TimeSpan.FromSeconds(1));
        var early = await keeper.ApplyAsync(FullOfLogouts, AddRole);
        _time.Advance(TimeSpan.FromSeconds(1));
        var late = await keeper.ApplyAsync(FullOfLogouts, LogOut);

        Assert.Equal(UserChanges.LogoutsMax, early.Logouts.Length);
        Assert.Equal(("last", "stamp"), (Assert.Single(late.Logouts).Session, late.Users[0].Stamp));
    }

    [Fact]
    public async Task The_command_that_a_refusal_names_deletes_the_expired_tokens_and_no_others()
    {
        var full = Filled(Token("b", days: -1), Token("a", days: -2), Token("c", days: 1));
        var keeper = Start(0);

        var refusal = await RefusalAsync(keeper, full);
        var cleared = await keeper.ApplyAsync(full, state => UserChanges.RevokeTokenAndOlder(state, "b", Now));

        Assert.Contains("'skv token revoke b --and-older'", refusal, StringComparison.Ordinal);
        Assert.Equal("c", Assert.Single((await keeper.ApplyAsync(cleared, AddRole)).Tokens).Id);
        Assert.Throws<RefusalException>(() => UserChanges.RevokeTokenAndOlder(full, "c", Now));
        Assert.Contains(
            "Repeat the change that was refused",
            Assert.Throws<RefusalException>(() => UserChanges.RevokeTokenAndOlder(cleared, "b", Now)).Message,
            StringComparison.Ordinal);
    }

    private static async Task<string?> RefusalAsync(AccessKeeper keeper, AccessState state) =>
        (await Assert.ThrowsAsync<RefusalException>(() => keeper.ApplyAsync(state, AddRole))).Problem.Detail;

    private static AccessState AddRole(AccessState state) => RoleChanges.Add(state, new() { Name = "more" });

    private static AccessState LogOut(AccessState state) =>
        UserChanges.LogOut(state, "root", new Logout("last", Now.AddDays(60)), "new");

    private static ApiToken Token(string id, int days) => new(id, "root", new byte[32], Now.AddDays(days));

    /// <summary>A state with these tokens that is exactly at its limit.</summary>
    private static AccessState Filled(params ApiToken[] tokens)
    {
        var (state, root) = (Secured with { Tokens = [.. tokens] }, Secured.Users[0]);
        var padding = new string('x', AccessRules.BytesMax - state.Encode().Length);
        return state with { Users = [root with { PasswordHash = root.PasswordHash + padding }] };
    }

    /// <param name="own">How many days this node's clock is ahead from its start.</param>
    /// <param name="others">The same for each other node; null for one that does not answer.</param>
    private AccessKeeper Start(int own, params int?[] others)
    {
        _time.Jump = TimeSpan.FromDays(own);
        return new AccessKeeper(_time, TimeSpan.FromHours(12), () =>
        {
            _questions++;
            return Task.FromResult<DateTimeOffset?[]>(
                [_time.GetUtcNow(), .. others.Select(days => Now + (days * TimeSpan.FromDays(1)))]);
        });
    }
}
