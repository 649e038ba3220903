namespace ShardedKv.Node.Tests.Security;

[Trait("Category", "Long")]
public sealed class OutageTests(SecuredNodes nodes) : IClassFixture<SecuredNodes>
{
    private const string Read = "GET /v1/kv/k?read=eventual";

    [Fact]
    public async Task A_node_that_restarts_without_a_majority_knows_its_users_and_what_was_revoked()
    {
        var revoked = await nodes.GrantedAsync("gone", "k", "read");
        var login = new { user = "root", password = "long enough" };
        await nodes.AdministerAsync("users/change", new { name = login.user, login.password });
        await nodes.SendAsync(nodes.Admin, "PUT /v1/kv/k", 7);
        await nodes.StopAsync(2);

        var change = await nodes.AdministerAsync("users/delete", new { name = "gone" });
        await Task.WhenAll(nodes.StopAsync(0), nodes.StopAsync(1));
        await nodes.StartAsync(0);

        Assert.Equal("""["n2"]""", change["unconfirmedNodes"]!.ToJsonString());
        Assert.Equal(401, (await nodes.SendAsync(null, "GET /v1/status")).Status);
        Assert.Equal(401, (await nodes.SendAsync(revoked, Read)).Status);
        var session = (await nodes.SendAsync(null, "POST /v1/auth/login", login)).Json["token"]!.ToString();
        Assert.Equal("7", (await nodes.SendAsync(session, Read)).Body);
    }
}
