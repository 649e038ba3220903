namespace ShardedKv.Node.Tests.Security;

[Collection(nameof(SecuredNodes))]
public sealed class ExpiredTokenTests(SecuredNodes nodes)
{
    [Fact]
    public async Task An_expired_token_can_be_revoked_together_with_the_older_ones()
    {
        var (older, last) = (await ExpiredTokenAsync(node: 1), await ExpiredTokenAsync(node: 2));

        await nodes.AdministerAsync("tokens/revoke", new { id = last, andOlder = true });

        await AssertDeletedAsync(older);
    }

    [Fact]
    public async Task A_node_that_needs_room_deletes_the_token_of_another_once_their_clocks_agree()
    {
        var expired = await ExpiredTokenAsync(node: 1);
        await nodes.AdministerAsync("users/add", new { name = "filler" });
        await nodes.AdministerAsync("roles/add", new { name = "filler" });
        try
        {
            await RepeatUntilRefusedAsync("roles/change", () => Grants(40));
            await RepeatUntilRefusedAsync("roles/change", () => Grants(6));
            await RepeatUntilRefusedAsync("roles/change", () => Grants(1));

            var refusal = await RepeatUntilRefusedAsync("tokens/create", () => new { user = "filler" });

            Assert.Contains("Delete some first", refusal, StringComparison.Ordinal);
            await AssertDeletedAsync(expired);
        }
        finally
        {
            await nodes.AdministerAsync("roles/delete", new { name = "filler" });
            await nodes.AdministerAsync("users/delete", new { name = "filler" });
        }
    }

    private static object Grants(int count)
    {
        string[] rights = ["read"];
        var prefixes = Enumerable.Range(0, count).Select(_ => $"{Guid.NewGuid()}".PadRight(500, 'x'));
        return new { name = "filler", addGrants = prefixes.Select(prefix => new { prefix, rights }) };
    }

    private async Task<string> RepeatUntilRefusedAsync(string path, Func<object> body)
    {
        Answer answer;
        do
        {
            answer = await nodes.SendAsync(nodes.Admin, $"POST /v1/auth/{path}", body());
        }
        while (answer.Status == 200);

        return answer.Body;
    }

    /// <returns>The id of a token that takes more room than one without a description.</returns>
    private async Task<string> ExpiredTokenAsync(int node)
    {
        var request = new { user = "root", expiresAfterMs = 1, description = "expires at once" };
        var token = await nodes.AdministerAsync("tokens/create", request, node);
        var expires = (DateTimeOffset)token["expires"]!;
        await SecuredNodes.UntilAsync(() => Task.FromResult(expires <= DateTimeOffset.UtcNow));
        return token["id"]!.ToString();
    }

    private async Task AssertDeletedAsync(string id) => Assert.Contains(
        "No token has this id",
        (await nodes.SendAsync(nodes.Admin, "POST /v1/auth/tokens/revoke", new { id })).Body,
        StringComparison.Ordinal);
}
