using System.CommandLine;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Security;

/// <summary><c>skv login</c>, <c>skv logout</c> and <c>skv whoami</c>.</summary>
internal static class LoginVerbs
{
    /// <summary>A provider's token can claim a lifetime that no date can express.</summary>
    private static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(36_500);

    public static Command Login()
    {
        var user = new Argument<string?>("user")
        {
            Description = "The user's name. By default skv asks for it.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var password = new Option<bool>("--password-stdin") { Description = "Read the password from standard input." };
        var token = new Option<bool>("--token-stdin")
        {
            Description = "Read an API token or a provider's JWT from standard input, instead of using a password.",
        };
        var command = new Command(
            "login",
            "Log in to a cluster. Later commands for its addresses use the login and the same certificates. "
            + $"The token is saved in your configuration directory, or in the file that {LoginFile.Variable} names. "
            + "Only you can read that file, skv/credentials.json by default, and it has no password. A command uses "
            + "the login if each of its addresses was given here, or was announced by the cluster at that time.")
        {
            user, password, token,
        };
        return AccessCall.Define(command, async call =>
        {
            var (options, files) = call.Connection.ReadWithoutToken(call.Arguments);
            if (options.Nodes.FirstOrDefault(node => node is { Scheme: "http", IsLoopback: false }) is { } plain)
            {
                await ErrorOutput.WarnAsync($"{plain} is not https, so your credentials cross the network unencrypted.")
                    .ConfigureAwait(false);
            }

            var tokenOfFile = call.Connection.Credentials.TokenOfOption(call.Arguments);
            var login = (call.Value(user), call.Value(password), call.Value(token), tokenOfFile) switch
            {
                (null, false, false, not null) => new LoginDocument { Token = tokenOfFile },
                (null, false, true, null) => new LoginDocument
                {
                    Token = SecretInput.Token("Standard input", await PipedAsync(call).ConfigureAwait(false)),
                },
                (var name, var isPiped, false, null) => await AskAsync(call, name, isPiped).ConfigureAwait(false),
                _ => throw new UsageException("Log in either with a user's name and password, or with one token."),
            };
            await LogInAsync(call, options, files, login).ConfigureAwait(false);
        });
    }

    public static Command Logout() => AccessCall.Define(
        new Command("logout", "End the saved login to a cluster. An API token is forgotten, but not revoked."),
        async call =>
        {
            var (file, addresses) = (LoginFile.OfUser(), call.Connection.Addresses(call.Arguments));
            if (file.Find(addresses) is not { Token: { } token } saved)
            {
                await call.ReportAsync(new(), $"There is no saved login for {string.Join(", ", addresses)}.")
                    .ConfigureAwait(false);
                return;
            }

            file.RemoveToken(addresses);
            try
            {
                var (options, files) = call.Connection.ReadWithoutToken(call.Arguments);
                var client = call.ClientOf(WithToken(files.Or(saved.Tls).AddTo(options), token));
                var changed = await client.ChangeAsync(AuthRoutes.LogOut).ConfigureAwait(false);
                await call.ReportAsync(changed, "Logged out.").ConfigureAwait(false);
            }
            catch (UsageException failure)
            {
                throw new UsageException(
                    $"The saved token was deleted, but copies of it may work until {AccessText.Time(saved.Expires)}: "
                    + failure.Message,
                    failure.Code);
            }
        });

    public static Command WhoAmI() => AccessCall.Define(
        new Command("whoami", "Show your user and rights. Exit code 3 if you need to log in."),
        async call =>
        {
            var options = call.Connection.Read(call.Arguments);
            var caller = await call.ClientOf(options).CallerAsync().ConfigureAwait(false);
            await call.PrintAsync(caller, AccessText.Caller(caller)).ConfigureAwait(false);
            if (caller is { LoginRequired: true, User: null })
            {
                throw new UsageException($"You are not logged in. {options.AccessAdvice!(401)}", ExitCode.Refused);
            }
        });

    private static async Task<string> PipedAsync(AccessCall call) =>
        (await SecretInput.FromStandardInputAsync(lines: 1, call.Cancellation).ConfigureAwait(false))[0];

    private static async Task<LoginDocument> AskAsync(AccessCall call, string? user, bool isPiped)
    {
        if (user is null && !isPiped && !Console.IsInputRedirected)
        {
            await Console.Error.WriteAsync("User: ").ConfigureAwait(false);
            user = (await Task.Run(Console.ReadLine).WaitAsync(call.Cancellation).ConfigureAwait(false))?.Trim();
        }

        if (string.IsNullOrEmpty(user))
        {
            throw new UsageException("Give the user's name, as in 'skv login alice', or use --token-stdin.");
        }

        var password = isPiped ? PipedAsync(call) : SecretInput.PromptAsync("Password", call.Cancellation);
        return new LoginDocument { User = user, Password = await password.ConfigureAwait(false) };
    }

    private static async Task LogInAsync(AccessCall call, KvClientOptions options, TlsFiles files, LoginDocument login)
    {
        var answer = await call.ClientOf(options).LogInAsync(login).ConfigureAwait(false);
        using var cluster = new ClusterHttp(WithToken(options, answer.Token ?? ""));
        await cluster.Nodes.LearnAsync(call.Timeout, call.Cancellation).ConfigureAwait(false);
        var announced = cluster.Nodes.All.Concat(cluster.Nodes.ReadOnly).Except(cluster.Nodes.Given);
        var expires = DateTimeOffset.UtcNow
            .AddMilliseconds(Math.Clamp(answer.ExpiresInMs, 0, LifetimeMax.TotalMilliseconds));
        LoginFile.OfUser().Save(new SavedLogin
        {
            Addresses = [.. cluster.Nodes.Given.Select(SavedLogin.NameOf)],
            Announced = [.. announced.Select(SavedLogin.NameOf)],
            Token = answer.Token,
            Expires = expires,
            Tls = files,
        });

        answer.Token = null;
        await call.PrintAsync(answer, $"Logged in as {MessageText.Cell(answer.User)} until {AccessText.Time(expires)}.")
            .ConfigureAwait(false);
        if (CredentialOptions.TokenVariableInUse is { } variable)
        {
            await ErrorOutput.WarnAsync($"{variable} is set, so other commands use it instead of this login.")
                .ConfigureAwait(false);
        }
    }

    private static KvClientOptions WithToken(KvClientOptions options, string token) =>
        CredentialOptions.WithToken(options, SecretInput.Token("The login", token));
}
