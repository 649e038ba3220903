using System.Text.Json;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Authentication;

namespace ShardedKv.Node.Tests.Security;

public sealed class ProviderClaimsTests
{
    [Theory]
    [InlineData("scope", """{"scope":"openid  skv.read"}""", "openid  skv.read|openid|skv.read")]
    [InlineData("scp", """{"scp":"Keys.Read Keys.Write"}""", "Keys.Read Keys.Write|Keys.Read|Keys.Write")]
    [InlineData("scp", """{"scp":["read","write"]}""", "read|write")]
    [InlineData("groups", """{"groups":"Former admins"}""", "Former admins")]
    [InlineData("realm_access.roles", """{"realm_access":{"roles":["sre",7]}}""", "sre")]
    [InlineData("resource_access.skv.io.roles", """{"resource_access":{"skv.io":{"roles":["sre"]}}}""", "sre")]
    [InlineData("clients.skv.io.roles", """{"clients":{"skv":{"roles":["no"]},"skv.io":{"roles":["sre"]}}}""", "sre")]
    [InlineData("https://shop.example/roles", """{"https://shop.example/roles":["sre"]}""", "sre")]
    [InlineData("https://shop.example/app.roles", """{"https://shop.example/app":{"roles":["sre"]}}""", "sre")]
    [InlineData("realm.roles.", """{"realm":{"roles":["sre"]}}""", "")]
    public void Groups_are_read_as_providers_issue_them(string claim, string payload, string groups)
    {
        using var claims = JsonDocument.Parse(payload);

        Assert.Equal(groups, string.Join('|', ProviderClaims.GroupsOf(claims.RootElement, claim)));
    }

    [Theory]
    [InlineData("""{"cnf":{"jkt":"a"},"groups":["sre"]}""", "bound to a key")]
    [InlineData("""{"cnf":{"x5t#S256":"a"},"groups":["sre"]}""", "bound to a key")]
    [InlineData("""{"typ":"ID","azp":"shop","groups":["sre"]}""", "ID token")]
    [InlineData("""{"typ":"ID","azp":"skv"}""", "ID token")]
    [InlineData("""{"token_use":"id"}""", "ID token")]
    public void A_token_that_is_no_bearer_token_for_the_store_is_refused(string payload, string reason) =>
        Assert.Contains(reason, FaultOf(payload), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{"typ":"Bearer","azp":"shop","nonce":"n"}""")]
    [InlineData("""{"azp":"shop","at_hash":"h","cnf":null}""")]
    [InlineData("""{"typ":"ID","azp":"skv","groups":["sre"]}""")]
    [InlineData("""{"token_use":"id","groups":["sre"]}""")]
    public void Access_tokens_and_the_ID_tokens_of_the_stores_own_client_are_accepted(string payload) =>
        Assert.Null(FaultOf(payload));

    private static string? FaultOf(string payload)
    {
        using var claims = JsonDocument.Parse(payload);
        return ProviderClaims.FaultOf(
            claims.RootElement, new IdentityProvider("stamp", "https://login.example", "skv", "sub", "groups", []));
    }
}
