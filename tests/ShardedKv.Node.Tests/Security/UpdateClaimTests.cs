using System.Diagnostics;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Calls;

namespace ShardedKv.Node.Tests.Security;

/// <summary>The claims of starving updates, from a client to a key's leader.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class UpdateClaimTests(SecuredNodes nodes)
{
    private static readonly ReadTurn Ancient = new(Call: 1, Age: 3_600_000, Patience: 0, TurnUse.Claim);

    [Fact]
    public async Task An_update_waits_for_an_older_one_of_another_process()
    {
        using var other = nodes.Client(await nodes.GrantedAsync("claimant", "claimed", "read", "write"));
        using var client = nodes.Client(nodes.Admin, node: 1);
        await other.PutAsync("claimed", 0);
        await client.PutAsync("claimed", 1);
        var clock = Stopwatch.StartNew();

        await other.Store.AskAsync(new Get(Key.FromText("claimed")).WithTurn(Ancient));

        Assert.Equal(2, await client.UpdateAsync<int>("claimed", number => number + 1));
        Assert.True(clock.Elapsed > UpdateTurns.TurnMax / 2, $"The update took only {clock.Elapsed}.");
    }

    [Fact]
    public async Task A_user_who_may_only_read_holds_up_no_update()
    {
        using var reader = nodes.Client(await nodes.GrantedAsync("claim-reader", "unclaimed", "read"));
        using var client = nodes.Client(nodes.Admin);
        var claim = new Get(Key.FromText("unclaimed")).WithTurn(Ancient);
        await client.PutAsync("unclaimed", 1);
        await reader.Store.AskAsync(claim);
        var clock = Stopwatch.StartNew();

        // A claim would make it wait for half of this timeout.
        var update = client.WithTimeout(TimeSpan.FromSeconds(30)).UpdateAsync<int>("unclaimed", number => number + 1);
        while (!await update.EndsWithinAsync(TimeSpan.FromMilliseconds(100)))
        {
            Assert.IsType<Found>(await reader.Store.AskAsync(claim));
        }

        Assert.Equal(2, await update);
        Assert.True(clock.Elapsed < TimeSpan.FromSeconds(12), $"The update took {clock.Elapsed}.");
    }

    [Fact]
    public void A_batched_get_keeps_its_turn()
    {
        var call = new BatchedCall(new Get(Key.FromText("k")).WithTurn(Ancient), null, null, null);

        Assert.Equal(Ancient, Assert.Single(BatchedCall.ReadAll(call.Encode())).Request?.Turn);
    }
}
