using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Recoveries;

namespace ShardedKv.Cli.Recoveries;

/// <summary><c>skv recover</c>: lets a cluster go on after a majority of a group is lost for good.</summary>
internal sealed class RecoverVerb
{
    private const string Consent = "recover";

    private readonly ConnectionOptions _connection = new();
    private readonly Option<bool> _yes = new("--yes") { Description = "Recover without asking for confirmation." };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only print the plan." };

    private readonly Option<bool> _json = new("--json")
    {
        Description = "Print what was done, or with --dry-run the plan, as JSON.",
    };

    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to wait for the plan, and then for the recovery, up to 60s each.", "60s");

    public static Command Create()
    {
        var verb = new RecoverVerb();
        var command = new Command(
            "recover",
            "Let a cluster go on after a majority of its replicas is lost for good. This can lose acknowledged writes. "
            + "skv inspects the surviving nodes, prints a plan and asks for confirmation. "
            + "Exit codes: 0 done; 3 refused or not confirmed, and nothing was changed; 5 unfinished, so run it again.")
        {
            verb._yes, verb._dryRun, verb._json, verb._timeout,
        };
        verb._connection.AddTo(command);
        command.SetAction((arguments, cancellation) =>
            TransferVerb.RunAsync(() => verb.RunAsync(arguments, cancellation)));
        return command;
    }

    private static string Json(RecoveryPlan plan) => Encoding.UTF8.GetString(
        ContractJson.Write(RecoveryPlanDocument.Of(plan), ContractJson.Types.RecoveryPlanDocument)) + "\n";

    private async Task<ExitCode> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var isJson = arguments.GetValue(_json);
        using var client = new RecoveryClient(
            _connection.Read(arguments), DurationOption.Read("--timeout", arguments.GetValue(_timeout)!));
        var plan = await client.PlanAsync(cancellation).ConfigureAwait(false);
        if (arguments.GetValue(_dryRun))
        {
            await Output.TextAsync(isJson ? Json(plan) : RecoveryText.Plan(plan)).ConfigureAwait(false);
            return ExitCode.Ok;
        }

        // The plan belongs to the question, and stays visible when the result is redirected.
        await Console.Error.WriteLineAsync(MessageText.Report(RecoveryText.Plan(plan)), cancellation)
            .ConfigureAwait(false);
        if (!arguments.GetValue(_yes) && !await Question.AskAsync(Consent, cancellation).ConfigureAwait(false))
        {
            await ErrorOutput.LineAsync("Not confirmed, so nothing was changed. In a script, use --yes.")
                .ConfigureAwait(false);
            return ExitCode.Refused;
        }

        var done = await client.RecoverAsync(plan, cancellation).ConfigureAwait(false);
        await Output.TextAsync(isJson ? Json(done) : RecoveryText.Result(done)).ConfigureAwait(false);
        return ExitCode.Ok;
    }
}
