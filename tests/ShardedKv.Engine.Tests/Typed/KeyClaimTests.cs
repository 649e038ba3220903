using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Replicas;
using ShardedKv.Engine.Tests.Routing;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Typed;

/// <summary>How a leader and a router order the updates of different processes.</summary>
public sealed class KeyClaimTests
{
    private static readonly ReadTurn Starving = new(Call: 10, Age: 300, Patience: 4_000, TurnUse.Claim);
    private static readonly ReadTurn Young = new(Call: 20, Age: 0, Patience: 5_000, TurnUse.Wait);

    private readonly ReplicaUnderTest _leader = new();

    [Fact]
    public void A_claim_holds_up_only_younger_updates_of_its_key_and_only_until_it_is_released()
    {
        Assert.False(Waits(Starving));

        Assert.True(Waits(Young));
        Assert.False(Waits(Young, "other"));
        Assert.False(Waits(turn: null));
        Assert.False(Waits(Young with { Patience = 0 }));
        Assert.False(Waits(Young with { Call = 5, Age = 400 }));
        Assert.False(Waits(Starving));

        Assert.False(Waits(Starving with { Use = TurnUse.Release }));
        Assert.False(Waits(Young));
    }

    [Fact]
    public void An_update_reads_without_the_replica_only_while_no_key_is_claimed()
    {
        var get = new Get(Key.FromText("key"));
        Assert.Equal((get, null), (PlainGetOf(Young), PlainGetOf(Starving)));

        Waits(Starving);
        Assert.Equal((null, get), (PlainGetOf(Young), PlainGetOf(null)));

        Waits(Starving with { Use = TurnUse.Release });
        Assert.Equal(get, PlainGetOf(Young));

        Get? PlainGetOf(ReadTurn? turn) => _leader.Replica.RenewPermit()!.PlainGetOf(get.WithTurn(turn));
    }

    [Fact]
    public void A_starving_call_keeps_its_place_while_it_waits()
    {
        var second = Starving with { Call = 11 };
        Waits(Starving);
        Assert.True(Waits(second));

        Waits(Starving with { Use = TurnUse.Release });

        Assert.Equal((true, false), (Waits(Young), Waits(second)));
    }

    [Fact]
    public void The_claim_of_a_caller_that_has_died_ends()
    {
        Waits(Starving);

        _leader.Pass((long)KeyClaims.Lifetime.TotalMilliseconds - 1);
        Assert.True(Waits(Young));
        _leader.Pass(1);
        Assert.False(Waits(Young));
    }

    [Fact]
    public void A_clock_that_is_behind_does_not_let_new_calls_go_first()
    {
        Waits(Starving with { Age = KeyClaims.CloseMilliseconds + 1 });

        Assert.True(Waits(Young with { Call = 1 }));
    }

    [Fact]
    public void Claims_take_bounded_memory_and_give_it_back()
    {
        const int KeyBytes = 4_096 - KeyClaims.ClaimBytes;
        for (var i = 0; i < KeyClaims.BytesMax / 4_096; i++)
        {
            Waits(Starving, $"{i}".PadLeft(KeyBytes));
        }

        Waits(Starving);
        Assert.False(Waits(Young));

        _leader.Tick((long)KeyClaims.Lifetime.TotalMilliseconds);
        Waits(Starving);
        Assert.True(Waits(Young));
    }

    [Theory, InlineData(500, 10_000), InlineData(5_000, 1_000)]
    public void A_read_stops_waiting_after_its_patience_or_half_of_its_deadline(int patience, int deadline)
    {
        var bench = new BankBench { IsClaimed = read => read.Turn is { Patience: > 0 } };
        var get = new Get(Key.FromText("k")).WithTurn(Young with { Patience = patience });

        bench.Ask("young", get, deadline: TimeSpan.FromMilliseconds(deadline));
        bench.Run(milliseconds: 400);
        Assert.Null(bench.AnswerTo("young"));
        bench.Run(milliseconds: 300);
        Assert.IsType<NotFound>(bench.AnswerTo("young"));
    }

    [Theory]
    [InlineData(""), InlineData("1;2;3"), InlineData("1;2;3;3"), InlineData("1;-2;3;0"), InlineData("1;2;3;0;5")]
    public void An_unknown_form_is_no_turn(string text) => Assert.Null(ReadTurn.Parse(text));

    private bool Waits(ReadTurn? turn, string key = "k")
    {
        _leader.Replica.Read("caller", RequestCodec.Encode(new Get(Key.FromText(key)).WithTurn(turn)));
        return _leader.Effects().OfType<AnswerRequests<string>>().Any(answer => answer.Reply is KeyLocked);
    }
}
