using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ShardedKv.Node.Tests.Security;

/// <summary>The nodes against an OpenID Connect provider that the test runs on loopback.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class ProviderTests(SecuredNodes nodes) : IAsyncLifetime
{
    private WebApplication _provider = null!;
    private RsaSecurityKey _key = NewKey("first");

    private string Issuer => _provider.Urls.Single();

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _provider = builder.Build();
        _provider.MapGet("/.well-known/openid-configuration", () => new { Issuer, jwks_uri = $"{Issuer}/keys" });
        _provider.MapGet("/keys", () =>
        {
            var key = JsonWebKeyConverter.ConvertFromRSASecurityKey(_key);
            return new { keys = new[] { new { key.Kty, key.Kid, key.N, key.E } } };
        });
        await _provider.StartAsync();
        var groups = new[] { new { group = "sre", role = "monitor" } };
        await nodes.AdministerAsync(
            "provider/set", new { Issuer, audience = "skv", groupsClaim = "realm.roles", groups });
    }

    public async Task DisposeAsync()
    {
        await nodes.AdministerAsync("provider/remove");
        await _provider.DisposeAsync();
    }

    [Fact]
    public async Task Only_a_current_token_of_the_provider_for_this_audience_is_accepted()
    {
        var shared = new SymmetricSecurityKey(_key.Rsa.ExportSubjectPublicKeyInfo()) { KeyId = "first" };
        string[] invalid =
        [
            Token(token => token.Audience = "other"),
            Token(token => token.Issuer = "other"),
            Token(token => token.Expires = DateTime.UtcNow.AddSeconds(-2)),
            Token(token => token.Expires = null),
            Token(token => token.SigningCredentials = null),
            Token(token => token.SigningCredentials = new(NewKey("first"), "RS256")),
            Token(token => token.SigningCredentials = new(shared, "HS256")),
            "a.b.c",
        ];

        Assert.Equal(200, await StatusAsync(Token()));
        Assert.All(await Task.WhenAll(invalid.Select(StatusAsync)), status => Assert.Equal(401, status));
        await nodes.SendAsync(invalid[0], "GET /metrics", node: 2);
        await nodes.AuditAsync(2, "The JWT is for another audience.");
    }

    [Fact]
    public async Task Only_mapped_groups_give_roles_and_only_while_the_provider_is_set()
    {
        var token = Token();
        var caller = (await nodes.SendAsync(token, "GET /v1/auth/me")).Json;

        await nodes.AdministerAsync("provider/remove");

        Assert.Equal(
            """root provider ["monitor"]""", $"{caller["user"]} {caller["method"]} {caller["roles"]!.ToJsonString()}");
        Assert.Equal(401, await StatusAsync(token));
    }

    [Fact]
    public async Task A_node_fetches_a_new_key_and_keeps_it_while_the_provider_is_down()
    {
        Assert.Equal(200, await StatusAsync(Token()));
        _key = NewKey("second");
        var (now, later) = (Token(), Token(token => token.Claims["sub"] = "other"));

        await SecuredNodes.UntilAsync(async () => await StatusAsync(now) == 200);
        await _provider.StopAsync();

        Assert.Equal(200, await StatusAsync(later));
        Assert.Equal(503, (await nodes.SendAsync(later, "GET /metrics", node: 1)).Status);
    }

    private static RsaSecurityKey NewKey(string id) => new(RSA.Create(2048)) { KeyId = id };

    /// <summary>Its subject has the name of the store's administrator, and one group has that of a role.</summary>
    private string Token(Action<SecurityTokenDescriptor>? change = null)
    {
        var realm = new Dictionary<string, object> { ["roles"] = new[] { "admin", "sre" } };
        var token = new SecurityTokenDescriptor
        {
            Issuer = Issuer,
            Audience = "skv",
            Expires = DateTime.UtcNow.AddHours(1),
            Claims = new Dictionary<string, object> { ["sub"] = "root", ["realm"] = realm },
            SigningCredentials = new(_key, "RS256"),
        };
        change?.Invoke(token);
        return new JsonWebTokenHandler { SetDefaultTimesOnTokenCreation = false }.CreateToken(token);
    }

    private async Task<int> StatusAsync(string token) => (await nodes.SendAsync(token, "GET /metrics")).Status;
}
