using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Security;

/// <summary><c>skv user</c> and its verbs.</summary>
internal sealed class UserVerbs
{
    private readonly Argument<string> _name = new("name") { Description = "The user's name." };

    private readonly Option<string[]> _roles = new("--role")
    {
        Description = "A role, such as admin, operator, monitor, backup or one of your own. May be repeated.",
        HelpName = "role",
    };

    private readonly Option<bool> _piped = new("--password-stdin")
    {
        Description = "Read the password from standard input instead of asking for it.",
    };

    private readonly Option<bool> _noPassword = new("--no-password")
    {
        Description = "The user has no password, and uses API tokens or a client certificate.",
    };

    private readonly Option<bool> _certificate = new("--certificate")
    {
        Description = "Accept client certificates whose common name is the user's name.",
    };

    private readonly Option<int?> _rateLimit = WholeNumber.Option<int>(
        "--rate-limit", "The most requests per second at each node. It overrides the roles' limits; 0 removes it.", 0);

    public static Command Create()
    {
        var verbs = new UserVerbs();
        return new Command("user", "Add, list, change and delete users.")
        {
            verbs.Add(), List(), verbs.Show(), verbs.Password(), verbs.Set(),
            verbs.Roles("grant", "Give roles to a user.", roles => new() { AddRoles = roles }),
            verbs.Roles("revoke", "Take roles from a user.", roles => new() { RemoveRoles = roles }),
            verbs.Delete(),
        };
    }

    private Command Add() => AccessCall.Define(
        new Command("add", "Add a user. It asks for a password, unless you give --no-password or --certificate.")
        {
            _name, _roles, _piped, _noPassword, _certificate, _rateLimit,
        },
        async call =>
        {
            if (call.Value(_piped) && call.Value(_noPassword))
            {
                throw new UsageException("--password-stdin and --no-password cannot be combined.");
            }

            var hasPassword = call.Value(_piped) || !(call.Value(_noPassword) || call.Value(_certificate));
            var user = new UserChangeDocument
            {
                Name = call.Value(_name),
                Password = hasPassword ? await NewPasswordAsync(call).ConfigureAwait(false) : null,
                Certificate = call.Value(_certificate),
                AddRoles = call.Value(_roles),
                RateLimit = call.Value(_rateLimit),
            };
            await call.ChangeAsync(AuthRoutes.AddUser, user, $"Added the user {user.Name}.").ConfigureAwait(false);
        });

    private static Command List() => AccessCall.Define(new Command("list", "List the users."), async call =>
    {
        var access = await call.Client.ListAsync().ConfigureAwait(false);
        await call.PrintAsync(access.Users, AccessText.Users(access.Users)).ConfigureAwait(false);
    });

    private Command Show() => AccessCall.Define(
        new Command("show", "Show a user's roles and rights. Exit code 1 if there is no such user.") { _name },
        async call =>
        {
            var access = await call.Client.ListAsync().ConfigureAwait(false);
            var user = Array.Find(access.Users, user => user.Name == call.Value(_name))
                ?? throw new UsageException($"There is no user '{call.Value(_name)}'.", ExitCode.Failed);
            await call.PrintAsync(user, AccessText.User(user, access)).ConfigureAwait(false);
        });

    private Command Password()
    {
        var name = new Argument<string?>("name")
        {
            Description = "The user whose password an administrator sets. Without a name you change your own "
                + "password, and --password-stdin reads two lines: the current password and the new one.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("passwd", "Change a password, and end the user's sessions.") { name, _piped };
        return AccessCall.Define(command, async call =>
        {
            if (call.Value(name) is not { } user)
            {
                await ChangeOwnPasswordAsync(call).ConfigureAwait(false);
                return;
            }

            var password = await NewPasswordAsync(call).ConfigureAwait(false);
            var change = new UserChangeDocument { Name = user, Password = password };
            await call.ChangeAsync(AuthRoutes.ChangeUser, change, $"Changed the password of {user}.")
                .ConfigureAwait(false);
        });
    }

    private async Task ChangeOwnPasswordAsync(AccessCall call)
    {
        var passwords = call.Value(_piped)
            ? await SecretInput.FromStandardInputAsync(lines: 2, call.Cancellation).ConfigureAwait(false)
            : [
                await SecretInput.PromptAsync("Current password", call.Cancellation).ConfigureAwait(false),
                await NewPasswordAsync(call).ConfigureAwait(false),
            ];
        var change = new PasswordChangeDocument { Password = passwords[0], NewPassword = passwords[1] };

        // A refusal usually means a mistyped password here, so advice about the login would mislead.
        var client = call.ClientOf(call.Connection.Read(call.Arguments) with { AccessAdvice = null });
        var changed = await client.ChangeAsync(AuthRoutes.ChangePassword, change).ConfigureAwait(false);
        await call.ReportAsync(changed, "Changed your password. Log in again with 'skv login'.").ConfigureAwait(false);
    }

    private Command Set()
    {
        var noCertificate = new Option<bool>("--no-certificate")
        {
            Description = "Stop accepting client certificates for the user.",
        };
        var command = new Command("set", "Change a user's rate limit, or the ways in which the user can log in.")
        {
            _name, _noPassword, _certificate, noCertificate, _rateLimit,
        };
        return AccessCall.Define(command, call =>
        {
            var change = new UserChangeDocument
            {
                RemovePassword = call.Value(_noPassword) ? true : null,
                RateLimit = call.Value(_rateLimit),
                Certificate = (call.Value(_certificate), call.Value(noCertificate)) switch
                {
                    (true, true) => throw new UsageException("--certificate and --no-certificate cannot be combined."),
                    (false, false) => null,
                    var (accepts, _) => accepts,
                },
            };
            return change is { RemovePassword: null, RateLimit: null, Certificate: null }
                ? throw new UsageException("Give --rate-limit, --certificate, --no-certificate or --no-password.")
                : ChangeAsync(call, change);
        });
    }

    private Command Roles(string verb, string description, Func<string[], UserChangeDocument> changeOf)
    {
        var roles = new Argument<string[]>("roles") { Description = "The roles. You can also give them with --role." };
        return AccessCall.Define(new Command(verb, description) { _name, roles, _roles }, call =>
        {
            string[] all = [.. call.Value(roles) ?? [], .. call.Value(_roles) ?? []];
            return all.Length > 0
                ? ChangeAsync(call, changeOf(all))
                : throw new UsageException($"Give at least one role, as in 'skv user {verb} alice monitor'.");
        });
    }

    private Command Delete() => AccessCall.Define(
        new Command("delete", "Delete a user. The user's sessions, tokens and watches end.") { _name },
        call => call.ChangeAsync(
            AuthRoutes.DeleteUser,
            new NameDocument { Name = call.Value(_name) },
            $"Deleted the user {call.Value(_name)}."));

    private Task<string> NewPasswordAsync(AccessCall call) =>
        SecretInput.NewPasswordAsync(call.Value(_piped), call.Cancellation);

    private Task ChangeAsync(AccessCall call, UserChangeDocument change)
    {
        change.Name = call.Value(_name);
        return call.ChangeAsync(AuthRoutes.ChangeUser, change, $"Changed the user {change.Name}.");
    }
}
