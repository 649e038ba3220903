using Microsoft.AspNetCore.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class DeleteRangeTests
{
    private static readonly DeleteRange Carts = new(KeyRange.Prefix("cart/"));

    [Fact]
    public async Task A_range_is_deleted_once_and_only_for_the_holder_of_its_lock()
    {
        await using var node = await StoreInProcess.StartAsync(1);
        node.Region = new KvTestRegion();
        using var client = new KvClient(new KvClientOptions([node.Address]));
        await client.AskAsync(new PutMany([PutOf("cart/1"), PutOf("cart/2"), PutOf("user/1")]));
        var once = Carts with { Id = RequestId.FromText("once") };
        Assert.True(LockToken.TryParse("7@nightly", out var forged));

        var fenced = await client.AskAsync(Carts with { Holding = forged });
        var first = await client.AskAsync(once);
        await client.AskAsync(PutOf("cart/3"));
        var retry = await client.AskAsync(once);
        var rest = await client.AskAsync(DeleteRange.All);

        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(fenced.Reply).Reason);
        Assert.Equal([new RangeDeleted(2), new RangeDeleted(2)], [first.Reply, retry.Reply]);
        Assert.Equal(first.SessionToken, Assert.IsType<RangeDeleted>(first.Reply).Seen.ToText());
        Assert.Equal(new RangeDeleted(2), rest.Reply);
    }

    /// <summary>A retry first repeats the steps that are done, so short attempts might never finish a range.</summary>
    [Fact]
    public async Task The_node_gets_the_longest_timeout_that_it_accepts()
    {
        string? timeout = null;
        await using var server = await AnyServer.StartAsync(context =>
        {
            timeout = context.Request.Query["timeout"];
            return context.Response.WriteAsync("""{"count":5}""");
        });
        using var client = new KvClient(new KvClientOptions([server.Address]) { Timeout = TimeSpan.FromHours(1) });

        var answer = await client.AskAsync(Carts);

        Assert.Equal((new RangeDeleted(5), "59700ms"), (answer.Reply, timeout));
    }

    private static Put PutOf(string key) => new(Key.FromText(key), "v"u8.ToArray());
}
