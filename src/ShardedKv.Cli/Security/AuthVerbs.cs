using System.CommandLine;
using System.Text.Json.Nodes;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Security.Authentication;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Cli.Security;

/// <summary><c>skv auth</c> and its verbs.</summary>
internal static class AuthVerbs
{
    public static Command Create() => new("auth", "Require logins, use an OpenID Connect provider, or regain access.")
    {
        AccessCall.Define(
            new Command("status", "Show whether the cluster requires a login. Administrators see more."), ShowAsync),
        AccessCall.Define(
            new Command("enable", "Require a login. First add a user with the role admin, and log in as that user."),
            call => call.ChangeAsync(AuthRoutes.Enable, null, "The cluster now requires a login.")),
        AccessCall.Define(
            new Command("disable", "Let anyone do anything. Users, roles and tokens are kept."), DisableAsync),
        new Command("provider", "Set or remove the OpenID Connect provider.")
        {
            SetProvider(),
            AccessCall.Define(
                new Command("remove", "Stop accepting the provider's JWTs."),
                call => call.ChangeAsync(AuthRoutes.RemoveProvider, null, "Removed the provider.")),
        },
        Recover(),
    };

    private static async Task ShowAsync(AccessCall call)
    {
        var caller = await call.Client.CallerAsync().ConfigureAwait(false);
        if (!caller.Permissions.Contains("administer"))
        {
            var json = new JsonObject { ["loginRequired"] = caller.LoginRequired };
            await Output.LineAsync(call.IsJson ? json.ToJsonString() : AccessText.Status(caller.LoginRequired))
                .ConfigureAwait(false);
            return;
        }

        var access = await call.Client.ListAsync().ConfigureAwait(false);
        await call.PrintAsync(access, AccessText.Status(access)).ConfigureAwait(false);
        if (caller.LoginRequired && !access.LoginRequired)
        {
            await ErrorOutput.WarnAsync("This node requires a login anyway: it sets sharded-kv.security.require-login.")
                .ConfigureAwait(false);
        }
    }

    private static Task DisableAsync(AccessCall call) => call.ChangeAsync(
        AuthRoutes.Disable,
        null,
        "Anyone may now do anything, except at nodes that set sharded-kv.security.require-login.");

    private static Command SetProvider()
    {
        var issuer = Text("--issuer", "url", "The provider's URL, exactly as in its tokens.", isRequired: true);
        var audience = Text("--audience", "text", "The audience that tokens must have.", isRequired: true);
        var userClaim = Text("--user-claim", "claim", "The claim that names the user (sub by default).");
        var groupsClaim = Text("--groups-claim", "claim", "The claim that lists the groups (groups by default).");
        var groups = new Option<string[]>("--group")
        {
            Description = "Give a role to the members of one of the provider's groups. May be repeated.",
            HelpName = "group=role",
            Required = true,
        };
        var command = new Command("set", "Accept the JWTs of a provider. It replaces the previous provider and groups.")
        {
            issuer, audience, groups, userClaim, groupsClaim,
        };
        return AccessCall.Define(command, call => call.ChangeAsync(
            AuthRoutes.SetProvider,
            new ProviderDocument
            {
                Issuer = call.Value(issuer)!,
                Audience = call.Value(audience)!,
                UserClaim = call.Value(userClaim),
                GroupsClaim = call.Value(groupsClaim),
                Groups = [.. call.Value(groups)!.Select(GroupOf)],
            },
            "Set the provider."));
    }

    /// <summary>A group's name can have equals signs, as in LDAP, but a role's name cannot.</summary>
    private static GroupRoleDocument GroupOf(string text) =>
        text.LastIndexOf('=') is > 0 and var at && at < text.Length - 1
            ? new GroupRoleDocument { Group = text[..at], Role = text[(at + 1)..] }
            : throw new UsageException($"--group takes a group and a role, such as platform=operator, not '{text}'.");

    private static Command Recover()
    {
        var directory = Text("--data-directory", "path", "The data directory of a running node.", isRequired: true);
        var command = new Command(
            "recover",
            "Regain access after losing the administrator's password. Run it on a node's machine, as the node's user. "
            + "It prints a token that this node accepts as an administrator for ten minutes.")
        {
            directory,
        };
        command.SetAction(async (arguments, _) =>
        {
            await Output.LineAsync(CreateRecoveryToken(arguments.GetValue(directory)!)).ConfigureAwait(false);
            await ErrorOutput.LineAsync(
                "This node accepts the token for ten minutes. Put it into SKV_TOKEN, "
                + "and run 'skv user passwd NAME' or 'skv user add NAME --role admin' with this node's --address.")
                .ConfigureAwait(false);
        });
        return command;
    }

    private static string CreateRecoveryToken(string directory)
    {
        try
        {
            return DataDirectory.NodeIn(directory) is not null
                ? RecoveryToken.Create(directory)
                : throw new UsageException(
                    $"'{directory}' is not a node's data directory, or this user cannot read it. "
                    + "Give the directory that the setting sharded-kv.node.data-directory names.",
                    ExitCode.DataDirectory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"No recovery token was created: {failure.Message}", ExitCode.DataDirectory);
        }
    }

    private static Option<string?> Text(string name, string value, string description, bool isRequired = false) =>
        new(name) { Description = description, HelpName = value, Required = isRequired };
}
