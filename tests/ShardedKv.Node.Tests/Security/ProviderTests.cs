using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Tests.Security;

/// <summary>The nodes against an OpenID Connect provider that the test runs on loopback.</summary>
[Collection(nameof(SecuredNodes))]
public sealed class ProviderTests(SecuredNodes nodes) : IAsyncLifetime
{
    private WebApplication _provider = null!;
    private RsaSecurityKey _key = NewKey("first");
    private object[] _otherKeys = [];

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
            return new { keys = _otherKeys.Prepend(new { key.Kty, key.Kid, key.N, key.E }) };
        });
        await _provider.StartAsync();
        await SetProviderAsync();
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
            Token(token => token.Claims["cnf"] = new Dictionary<string, object> { ["jkt"] = "thumbprint" }),
            Token(token => (token.Claims["typ"], token.Claims["azp"]) = ("ID", "shop")),
            "a.b.c",
        ];

        Assert.Equal(200, await StatusAsync(Token()));
        Assert.All(await Task.WhenAll(invalid.Select(StatusAsync)), status => Assert.Equal(401, status));
        await nodes.SendAsync(invalid[0], "GET /metrics", node: 2);
        await nodes.AuditAsync(2, "The JWT is for another audience.");
    }

    [Fact]
    public async Task Each_value_of_the_scope_gives_its_role()
    {
        var groups = new[] { new { group = "skv.monitor", role = "monitor" } };
        await nodes.AdministerAsync("provider/set", new { Issuer, audience = "skv", groupsClaim = "scope", groups });

        Assert.Equal(200, await StatusAsync(Token(token => token.Claims["scope"] = "openid skv.monitor")));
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
    public async Task A_token_that_is_signed_with_an_elliptic_curve_is_accepted()
    {
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var key = new ECDsaSecurityKey(curve) { KeyId = "curve" };
        var point = curve.ExportParameters(includePrivateParameters: false).Q;
        var (x, y) = (Base64UrlEncoder.Encode(point.X), Base64UrlEncoder.Encode(point.Y));
        _otherKeys = [new { kty = "EC", kid = "curve", crv = "P-256", x, y }];

        Assert.Equal(200, await StatusAsync(Token(token => token.SigningCredentials = new(key, "ES256"))));
    }

    [Fact]
    public async Task A_token_whose_key_is_published_as_a_certificate_is_accepted()
    {
        var key = NewKey("certified");
        using var certificate =
            new CertificateRequest("CN=provider", key.Rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
                .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        _otherKeys = [new { kty = "RSA", kid = "certified", x5c = new[] { certificate.RawData } }];

        Assert.Equal(200, await StatusAsync(Token(token => token.SigningCredentials = new(key, "RS256"))));
    }

    [Fact]
    public async Task A_node_fetches_a_new_key_and_keeps_it_while_the_provider_is_down()
    {
        Assert.Equal(200, await StatusAsync(Token()));
        _key = NewKey("second");
        var (now, later) = (Token(), Token(token => token.Claims["sub"] = "other"));

        Assert.Equal(200, await StatusAsync(now));
        await _provider.StopAsync();

        Assert.Equal(200, await StatusAsync(later));
        Assert.Equal(503, (await nodes.SendAsync(later, "GET /metrics", node: 1)).Status);
    }

    [Theory, InlineData("second"), InlineData("first")]
    public async Task A_remembered_token_and_its_watch_end_when_its_key_is_replaced(string newKeyId)
    {
        await SetProviderAsync(Role.Admin.Name);
        var token = Token();
        using var watch = await nodes.OpenAsync(token, "GET /v1/watch?prefix=withdrawn/");

        _key = NewKey(newKeyId);
        await SetProviderAsync(Role.Admin.Name);

        await watch.Content.ReadAsStringAsync().WaitAsync(SecuredNodes.Patience);
        Assert.Equal((200, 401), ((int)watch.StatusCode, await StatusAsync(token)));
        Assert.Equal(200, await StatusAsync(Token()));
    }

    [Fact]
    public async Task Keys_are_renewed_without_any_request_and_only_the_tokens_of_a_withdrawn_key_end()
    {
        var (time, directory) = (new ManualClock(), NewDirectory());
        using var tokens = new ProviderTokens(() => directory, Assert.Fail, time);
        var old = directory.Resolve(await tokens.CheckAsync(Token(), Assert.Fail), DateTimeOffset.UtcNow);
        Assert.NotNull(directory.Refresh(old, DateTimeOffset.UtcNow).Credential);
        _key = NewKey("second");

        time.Advance(ProviderKeys.RenewalInterval);

        await SecuredNodes.UntilAsync(
            () => Task.FromResult(directory.Refresh(old, DateTimeOffset.UtcNow).Credential is null));
        Assert.False((await tokens.CheckAsync(Token(), Assert.Fail))!.HasEnded(DateTimeOffset.UtcNow));
    }

    [Fact]
    public async Task A_token_outlasts_a_renewal_that_has_its_key_and_one_that_fails()
    {
        var (time, warnings) = (new ManualClock(), new List<string>());
        var keys = new ProviderKeys(NewDirectory().State.Provider!, version: 1, warnings.Add, time);
        await keys.RenewIfDueAsync(version: 1);
        var isWithdrawn = keys.WithdrawalOf(keys.Current!.Single());

        time.Advance(ProviderKeys.RenewalInterval);
        await keys.RenewIfDueAsync(version: 1);
        await _provider.StopAsync();
        time.Advance(ProviderKeys.RenewalInterval);
        await keys.RenewIfDueAsync(version: 1);

        Assert.False(isWithdrawn());
        Assert.StartsWith("Cannot fetch the keys", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_cause_one_fetch_for_each_pause_and_a_change_within_it_is_not_forgotten()
    {
        var time = new ManualClock();
        var keys = new ProviderKeys(NewDirectory().State.Provider!, version: 1, Assert.Fail, time);
        await keys.RenewIfDueAsync(version: 1);
        await keys.RequestAsync();
        _key = NewKey("second");

        await keys.RequestAsync();
        await keys.RenewIfDueAsync(version: 2);
        var withinPause = keys.Current!.Single().KeyId;
        time.Advance(ProviderKeys.FetchPause);
        await keys.RenewIfDueAsync(version: 2);

        Assert.Equal(("first", "second"), (withinPause, keys.Current!.Single().KeyId));
    }

    private static RsaSecurityKey NewKey(string id) => new(RSA.Create(2048)) { KeyId = id };

    private AccessDirectory NewDirectory() => new(
        version: 1,
        AccessState.Empty with { Provider = new IdentityProvider("stamp", Issuer, "skv", "sub", "realm.roles", []) },
        alwaysRequiresLogin: true);

    private async Task SetProviderAsync(string role = "monitor")
    {
        var groups = new[] { new { group = "sre", role } };
        await nodes.AdministerAsync(
            "provider/set", new { Issuer, audience = "skv", groupsClaim = "realm.roles", groups });
    }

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

    /// <summary>On a busy machine the provider can miss the node's time limit. The node then answers 503 until its next
    /// fetch, and a client tries again.</summary>
    private async Task<int> StatusAsync(string token)
    {
        using var patience = new CancellationTokenSource(6 * ProviderKeys.FetchPause);
        while (true)
        {
            var status = (await nodes.SendAsync(token, "GET /metrics")).Status;
            if (status != 503 || patience.IsCancellationRequested)
            {
                return status;
            }

            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }
}
