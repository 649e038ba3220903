using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Tests.Security;

/// <summary>What operators look at shows no more than their rights allow.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class InspectionTests(SecuredNodes nodes)
{
    [Fact]
    public async Task A_lock_names_its_user_and_is_listed_only_within_the_callers_prefix()
    {
        var token = await nodes.GrantedAsync("lister", "jobs/", "lock");
        using var client = nodes.Client(token);
        await client.Store.AskAsync(
            new AcquireLock(Key.FromText("jobs/1"), LockHolder.New(), TimeSpan.FromMinutes(5)) { Label = "ü 100%" });

        var own = await nodes.SendAsync(token, "GET /v1/locks?prefix=jobs/");
        var all = await nodes.SendAsync(token, "GET /v1/locks");

        Assert.Equal("lister: ü 100%", (string?)own.Json["locks"]![0]!["holder"]);
        Assert.Equal((403, "The user 'lister' may not use all locks."), (all.Status, (string?)all.Json["detail"]));
    }

    [Fact]
    public async Task The_busiest_keys_and_the_sizes_are_only_those_that_the_caller_may_read()
    {
        var addGrants = new[] { new { prefix = "seen/", rights = (string[])["read"] } };
        await nodes.AdministerAsync(
            "roles/add", new { name = "onlooker", addGrants, addPermissions = (string[])["monitor"] });
        var token = await nodes.UserAsync("onlooker", "onlooker");
        var hot = "";

        await SecuredNodes.UntilAsync(async () =>
        {
            await nodes.SendAsync(nodes.Admin, "GET /v1/kv/secret");
            await nodes.SendAsync(nodes.Admin, "GET /v1/kv/seen/1");
            hot = (await nodes.SendAsync(token, "GET /v1/hot-keys")).Body;
            return hot.Contains("seen/1", StringComparison.Ordinal);
        });

        Assert.DoesNotContain("secret", hot, StringComparison.Ordinal);
        Assert.Equal(200, (await nodes.SendAsync(token, "GET /v1/key-info?key=seen/1")).Status);
        Assert.Equal(403, (await nodes.SendAsync(token, "GET /v1/key-info?key=secret")).Status);
        Assert.Equal(403, (await nodes.SendAsync(token, "GET /v1/largest-keys")).Status);
    }
}
