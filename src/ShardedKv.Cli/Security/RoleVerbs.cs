using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Security;

/// <summary><c>skv role</c> and its verbs.</summary>
internal sealed class RoleVerbs
{
    private const string NothingGiven = "Give at least one right, such as --read PREFIX or --monitor.";

    private readonly Argument<string> _name = new("name") { Description = "The role's name." };
    private readonly RightsOptions _rights = new();

    private readonly Option<int?> _rateLimit = WholeNumber.Option<int>(
        "--rate-limit", "Set the most requests per second at each node, for each user with the role; 0 removes it.", 0);

    public static Command Create()
    {
        var verbs = new RoleVerbs();
        return new Command("role", "Add, list, change and delete roles.")
        {
            verbs.WithRights("add", "Add a role.", verbs.AddAsync),
            List(),
            verbs.Show(),
            verbs.WithRights("grant", "Give rights to a role.", call => ChangeAsync(call, verbs.Granted(call))),
            verbs.WithRights(
                "revoke",
                "Take rights from a role. Give the prefixes exactly as they were granted.",
                call => ChangeAsync(call, verbs.Revoked(call))),
            verbs.Delete(),
        };
    }

    private Command WithRights(string verb, string description, Func<AccessCall, Task> run) =>
        AccessCall.Define(_rights.AddTo(new Command(verb, description) { _name, _rateLimit }), async call =>
        {
            await run(call).ConfigureAwait(false);

            // An unset shell variable gives an empty prefix, too.
            if (_rights.Grants(call).Any(grant => grant.Prefix64 is { Bytes.IsEmpty: true }))
            {
                await ErrorOutput.LineAsync("The empty prefix stands for all keys.").ConfigureAwait(false);
            }
        });

    private Task AddAsync(AccessCall call) =>
        call.ChangeAsync(AuthRoutes.AddRole, Granted(call), $"Added the role {call.Value(_name)}.");

    private static Task ChangeAsync(AccessCall call, RoleChangeDocument change) =>
        change is { RateLimit: null }
            and ({ AddGrants: [], AddPermissions: [] } or { RemoveGrants: [], RemovePermissions: [] })
            ? throw new UsageException(NothingGiven)
            : call.ChangeAsync(AuthRoutes.ChangeRole, change, $"Changed the role {change.Name}.");

    private RoleChangeDocument Granted(AccessCall call) => new()
    {
        Name = call.Value(_name),
        AddGrants = _rights.Grants(call),
        AddPermissions = _rights.Permissions(call),
        RateLimit = call.Value(_rateLimit),
    };

    private RoleChangeDocument Revoked(AccessCall call) => new()
    {
        Name = call.Value(_name),
        RemoveGrants = _rights.Grants(call),
        RemovePermissions = _rights.Permissions(call),
        RateLimit = call.Value(_rateLimit),
    };

    private static Command List() => AccessCall.Define(new Command("list", "List the roles."), async call =>
    {
        var access = await call.Client.ListAsync().ConfigureAwait(false);
        await call.PrintAsync(access.Roles, AccessText.Roles(access.Roles)).ConfigureAwait(false);
    });

    private Command Show() => AccessCall.Define(
        new Command("show", "Show a role's rights and users. Exit code 1 if there is no such role.") { _name },
        async call =>
        {
            var access = await call.Client.ListAsync().ConfigureAwait(false);
            var role = Array.Find(access.Roles, role => role.Name == call.Value(_name))
                ?? throw new UsageException($"There is no role '{call.Value(_name)}'.", ExitCode.Failed);
            await call.PrintAsync(role, AccessText.Role(role, access)).ConfigureAwait(false);
        });

    private Command Delete() => AccessCall.Define(
        new Command("delete", "Delete a role. All users lose it.") { _name },
        call => call.ChangeAsync(
            AuthRoutes.DeleteRole,
            new NameDocument { Name = call.Value(_name) },
            $"Deleted the role {call.Value(_name)}."));
}
