using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Client;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Tests.Access;

/// <summary>The program and the .NET client against real nodes that use TLS and require a login.</summary>
[Trait("Category", "Long")]
[Collection(Skv.RealNodes)]
public sealed class SecureClusterTests : IClassFixture<SecureCluster>, IDisposable
{
    private readonly Skv _skv = new();
    private readonly SecureCluster _cluster;

    public SecureClusterTests(SecureCluster cluster)
    {
        _cluster = cluster;
        _skv.Environment["SKV_ADDRESS"] = $"{cluster.Running.Addresses[0]}";
        _skv.Environment["SKV_CACERT"] = cluster.Authority;
        _skv.Environment["SKV_CREDENTIALS"] = "logins.json";
        _skv.Environment["DATA"] = cluster.Directory;
        _skv.Write("admin", $"\uFEFF{cluster.AdminToken}\r\n");
    }

    public void Dispose() => _skv.Dispose();

    [SkippableFact]
    public async Task The_printed_commands_work_and_the_login_outlasts_a_restart_until_the_logout()
    {
        _skv.Environment.Remove("SKV_CACERT");
        var printed = _cluster.Running.Output;
        await RunAsync(string.Join('\n', printed.Split('\n').Where(line => line is [' ', ' ', ..])));

        await _cluster.RestartWithoutOptionsAsync();
        var output = await RunAsync($"""
            stat -c %a logins.json "$DATA/admin-password"
            echo $(skv get greeting -a {_cluster.Running.Addresses[1]})
            cp logins.json copy.json
            skv logout
            """);

        Assert.Equal("600\n600\nhello\nLogged out.\n", output);
        Assert.DoesNotContain(_cluster.Password, printed, StringComparison.Ordinal);
        await RefusedAsync("skv health", "Run 'skv login' with");
        await RefusedAsync("SKV_CREDENTIALS=copy.json skv get greeting", "Your login is no longer valid.");
        var (_, _, error) = await _skv.BashAsync("SKV_TOKEN= SKV_CREDENTIALS=copy.json skv get greeting");
        Assert.Contains("SKV_TOKEN is set but empty", error, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_user_with_one_prefix_works_there_and_nowhere_else()
    {
        var output = await RunAsync($"""
            skv role add shop --read shop/ --write shop/ --lock shop/ --token-file admin
            printf '\xef\xbb\xbfopen sesame\r\n' | skv user add alice --role shop --password-stdin --token-file admin
            printf 'open sesame' | skv login alice --password-stdin > /dev/null
            head -c 2500000 /dev/urandom > large
            skv put shop/large -f large > /dev/null
            skv get shop/large -a {_cluster.Running.Addresses[1]} | cmp - large
            skv export --prefix shop/ -o shop.csv > /dev/null 2>&1
            skv import shop.csv > /dev/null 2>&1
            skv lock shop/lock -- {SkvProcess.Program} keys shop/
            skv whoami
            """);

        Assert.Equal(
            """
            Added the role shop.
            Added the user alice.
            shop/large
            user            alice (by session)
            login required  yes
            roles           shop
            permissions     -
            keys            read, write, lock on 'shop/'

            """,
            output);
        await RefusedAsync("skv get absent", "'skv whoami' shows your rights.");
        await RefusedAsync("skv backup --out copy", "'skv whoami' shows your rights.");
        await RefusedAsync("skv bench --clients 1", "status 403");
    }

    [SkippableFact]
    public async Task The_role_backup_is_enough_for_a_backup_with_a_certificate_or_a_token()
    {
        var files = new CertificateDirectory(Path.GetDirectoryName(_cluster.Authority)!).CreateClient("nightly");

        await RunAsync($"""
            skv user add nightly --role backup --certificate --token-file admin
            skv backup --out first --cert '{files.Certificate}' --cert-key '{files.Key}'
            skv token create --user nightly --expires-after 1h --description 'at night' --token-file admin > token
            SKV_TOKEN=$(cat token) skv backup --out second
            skv token revoke $(skv token list --token-file admin | grep 'at night' | cut -d' ' -f1) \
                --token-file admin
            """);

        await RefusedAsync("SKV_TOKEN_FILE=token skv status", "Check the token in SKV_TOKEN_FILE");
    }

    [SkippableFact]
    public async Task A_recovery_token_sets_a_lost_password()
    {
        await _cluster.Admin.ChangeAsync(AuthRoutes.AddUser, new UserChangeDocument { Name = "forgetful" });

        var output = await RunAsync("""
            skv auth recover --data-directory "$DATA/n1/data" > token
            echo 'new password' | skv user passwd forgetful --password-stdin --token-file token
            """);

        Assert.Equal("Changed the password of forgetful.\n", output);
        Assert.Equal(7, (await _skv.RunAsync("auth", "recover", "--data-directory", _cluster.Directory)).Code);
    }

    [Fact]
    public async Task A_registered_client_logs_in_and_is_healthy_and_its_watch_ends_with_its_role()
    {
        var grant = new GrantDocument { Prefix = new("app/"u8.ToArray()), Rights = ["read", "write"] };
        var user = new UserChangeDocument { Name = "app", Password = "open sesame", AddRoles = ["app"] };
        var admin = _cluster.Admin;
        await admin.ChangeAsync(AuthRoutes.AddRole, new RoleChangeDocument { Name = "app", AddGrants = [grant] });
        await admin.ChangeAsync(AuthRoutes.AddUser, user);
        await using var services = new ServiceCollection().AddLogging()
            .AddShardedKvClient(_cluster.OptionsOf(KvCredentials.FromPassword(user.Name, user.Password)))
            .AddHealthChecks().AddShardedKvClientCheck().Services.BuildServiceProvider();
        var store = services.GetRequiredService<IKvStore>();
        var watching = (await store.WatchAsync("app/watched/")).ToListAsync().AsTask();

        // Setting the password ends the session, so the client has to log in again.
        await admin.ChangeAsync(AuthRoutes.ChangeUser, user);
        await store.PutAsync("app/key", "value");
        var health = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        await admin.ChangeAsync(AuthRoutes.DeleteRole, new NameDocument { Name = "app" });

        Assert.Equal("Every shard of the store answers.", health.Entries.Single().Value.Description);
        var ended = await Assert.ThrowsAsync<KvRejectedException>(() => watching.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(RejectReason.Forbidden, ended.Reason);
    }

    [Theory]
    [InlineData("login alice sesame"), InlineData("user add alice --password sesame")]
    [InlineData("get key --token sesame!"), InlineData("get key --token-file sesame")]
    public async Task A_secret_on_the_command_line_is_a_usage_error_that_does_not_repeat_it(string line)
    {
        var (code, _, error) = await _skv.RunAsync(line.Split(' '));

        Assert.Equal(2, code);
        Assert.DoesNotContain("sesame", error, StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(string script)
    {
        var (code, output, error) = await _skv.BashAsync($"set -e\n{script}");
        Assert.True(code == 0, $"exit code {code}: {output}{error}");
        return output;
    }

    private async Task RefusedAsync(string line, string advice)
    {
        var (code, _, error) = await _skv.BashAsync(line);
        Assert.True(code == 3 && error.Contains(advice, StringComparison.Ordinal), $"{line}: code {code}: {error}");
    }
}
