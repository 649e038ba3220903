using System.Diagnostics;
using System.Security.Cryptography;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Security;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Security.Authentication;

namespace ShardedKv.Cli.Up;

/// <summary>Waits for a secured local cluster, and gives it its first administrator.</summary>
/// <remarks>
/// The nodes require a login from their start, so this uses a recovery token. That also works after the administrator's
/// password was changed.
/// </remarks>
internal sealed class SecureStart(IReadOnlyList<NodePlan> plans, SecureFiles files, TextWriter console)
{
    private const string Administrator = "admin";
    private const int PasswordDigits = 32;

    /// <summary>A new cluster refuses users until it has recorded that all of its nodes support them.</summary>
    private static readonly TimeSpan SetUpTimeMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    public async Task RunAsync(CancellationToken cancellation)
    {
        var options = new TlsFiles(files.Certificates.Authority.Certificate).AddTo(new([plans[0].HttpAddress]));
        var watch = new ReadyWatch(plans, console);
        await watch.WaitForNodesAsync(options, cancellation).ConfigureAwait(false);
        try
        {
            options = options with { Credentials = KvCredentials.FromToken(RecoveryToken.Create(plans[0].Data)) };
            try
            {
                await watch.WaitForLeadersAsync(options, cancellation).ConfigureAwait(false);
                await SetUpAsync(new AccessClient(options, cancellation), cancellation).ConfigureAwait(false);
            }
            finally
            {
                RecoveryToken.Delete(plans[0].Data);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UpDirectoryException($"The administrator cannot be set up: {failure.Message}");
        }
    }

    /// <summary>The commands with which the user gets in.</summary>
    public string Instructions()
    {
        var addresses = string.Join(',', plans.Select(plan => plan.HttpAddress.ToString().TrimEnd('/')));
        var (user, password) = File.Exists(files.Password)
            ? (Administrator, $" --password-stdin < {Quoted(files.Password)}")
            : ("USER", "");
        return MessageText.Report($"""
            The cluster uses TLS and requires a login. In another terminal, run:
              export {ConnectionOptions.Variable}={Quoted(addresses)}
              skv login {user} --cacert {Quoted(files.Certificates.Authority.Certificate)}{password}
              skv put greeting hello
            The console is at {plans[0].HttpAddress}console/
            """);
    }

    private async Task SetUpAsync(AccessClient client, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await RequireLoginAsync(client).ConfigureAwait(false);
                return;
            }
            catch (UsageException) when (waited.Elapsed < SetUpTimeMax)
            {
                await Task.Delay(RetryPause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>It looks before each step, so it can be repeated and never resets a password.</summary>
    private async Task RequireLoginAsync(AccessClient client)
    {
        var access = await client.ListAsync().ConfigureAwait(false);
        if (access.LoginRequired)
        {
            return;
        }

        if (!access.Users.Any(user => user.Name == Administrator))
        {
            var user = new UserChangeDocument { Name = Administrator, Password = Password(), AddRoles = ["admin"] };
            await client.ChangeAsync(AuthRoutes.AddUser, user).ConfigureAwait(false);
        }

        await client.ChangeAsync(AuthRoutes.Enable).ConfigureAwait(false);
    }

    private string Password()
    {
        if (!File.Exists(files.Password))
        {
            PrivateFile.Write(files.Password, RandomNumberGenerator.GetHexString(PasswordDigits, true) + "\n");
        }

        return SecretInput.FromFile(files.Password, files.Password);
    }

    private static string Quoted(string word) => word.All(sign => char.IsLetterOrDigit(sign) || "/._-:,".Contains(sign))
        ? word
        : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
