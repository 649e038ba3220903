using System.CommandLine;
using System.Globalization;
using System.Text;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary>The command of one of the <see cref="RepairRoutes"/>. It shows what the node would do, asks, and then has
/// the node do it.</summary>
internal sealed class DataRepairVerb
{
    private const string Consent = "yes";

    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout("How long to try each step.");
    private readonly Option<bool> _yes = new("--yes") { Description = "Do it without asking for confirmation." };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only print what would be done." };
    private readonly Option<bool> _json = new("--json") { Description = "Print the outcome as JSON." };

    public DataRepairVerb(string name, HttpRoute route)
    {
        Verb = new(name, route);

        // A script may pass --yes to every repair, also to those that ask nothing.
        var asks = route.Parameters.Contains(RepairRoutes.Confirm);
        _yes.Hidden = !asks;
        foreach (var option in asks ? [_yes, _dryRun, _json] : new[] { _yes, _json })
        {
            Verb.Command.Options.Add(option);
        }

        _connection.AddTo(Verb.Command);
        Verb.Command.Options.Add(_timeout);
        Verb.Command.SetAction((arguments, cancellation) => RunAsync(arguments, Verb, null, cancellation));
    }

    public RouteVerb Verb { get; }

    public static Command Of(string name, HttpRoute route) => new DataRepairVerb(name, route).Verb.Command;

    /// <summary>The node tries each step for as long as the user has said, within its own limit.</summary>
    public static string TimeoutOf(TimeSpan patience) => $"{(long)Math.Clamp(patience.TotalMilliseconds, 1, 60_000)}ms";

    /// <param name="verb">Has the route and its parameters.</param>
    public Task<int> RunAsync(ParseResult arguments, RouteVerb verb, Stream? body, CancellationToken cancellation) =>
        RunAsync(arguments, own => verb.TargetOf(arguments, own), body, cancellation);

    /// <param name="targetOf">Adds the parameters that this class sets to the request's.</param>
    public async Task<int> RunAsync(
        ParseResult arguments, Func<(string, string?)[], string> targetOf, Stream? body, CancellationToken cancellation)
    {
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var client = new RepairClient(_connection.Read(arguments), patience);
        (string, string?)[] always = [(QueryNames.Progress, "true"), (QueryNames.Timeout, TimeoutOf(patience))];
        var outcome = await client.RepairAsync(targetOf(always), body, cancellation).ConfigureAwait(false);
        if (outcome.Problem is { } plan && plan.Type == ProblemTypes.Unconfirmed.Uri)
        {
            if (arguments.GetValue(_dryRun))
            {
                return await PrintAsync(arguments, new() { Message = plan.Detail }).ConfigureAwait(false);
            }

            // The plan belongs to the question, and stays visible when the result is redirected.
            await Console.Error.WriteLineAsync(MessageText.Report(plan.Detail), cancellation).ConfigureAwait(false);
            if (!arguments.GetValue(_yes) && !await Question.AskAsync(Consent, cancellation).ConfigureAwait(false))
            {
                throw new UsageException(
                    "Not confirmed, so nothing was changed. In a script, use --yes.", ExitCode.Refused);
            }

            // A script has seen no plan, and must not fail because a busy entity has changed since.
            var seen = arguments.GetValue(_yes) ? null : plan.Revision;
            var confirmed = targetOf(
            [
                .. always, (QueryNames.Confirm, "true"), (QueryNames.At, plan.At),
                (QueryNames.Revision, seen?.ToString(CultureInfo.InvariantCulture)),
            ]);
            try
            {
                outcome = await client.RepairAsync(confirmed, body, cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                await ErrorOutput.LineAsync("Interrupted. What the repair has done stays. Run it again to finish it.")
                    .ConfigureAwait(false);
                throw;
            }
        }

        return outcome.Problem is { } problem
            ? throw RepairClient.FailureOf(problem)
            : await PrintAsync(arguments, outcome).ConfigureAwait(false);
    }

    private async Task<int> PrintAsync(ParseResult arguments, RepairDocument outcome)
    {
        await Output.TextAsync(arguments.GetValue(_json)
            ? Encoding.UTF8.GetString(ContractJson.Line(outcome, ContractJson.Types.RepairDocument).Span)
            : outcome.Message + Environment.NewLine).ConfigureAwait(false);
        return (int)ExitCode.Ok;
    }
}
