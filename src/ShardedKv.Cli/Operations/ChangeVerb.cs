using System.CommandLine;
using System.Globalization;
using System.Text;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client.Http;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary>What join, leave, move, drain and cancel have in common. All but cancel print the number of the
/// configuration that they made.</summary>
internal sealed class ChangeVerb
{
    /// <summary>Ends every description.</summary>
    public const string Codes =
        " Exit codes: 0 done; 1 done, but data was still moving after --timeout; 3 refused; 4 nothing was done; "
        + "5 the outcome is unknown, or the change is still in progress.";

    private readonly ConnectionOptions _connection = new();

    private readonly Option<bool> _json = new("--json") { Description = "Print the node's response as JSON." };

    private readonly Option<bool>? _wait;

    private readonly Option<string> _timeout;

    private readonly Option<string?> _key = new("--key", "--idempotency-key")
    {
        Description = "Idempotency key for this change. Repeating the command with the same key makes no second change "
            + "and prints the first result. Random by default.",
        HelpName = "text",
    };

    /// <param name="wait">What --wait waits for. Null for a verb that moves no data, and so has no --wait.</param>
    public ChangeVerb(string? wait)
    {
        _wait = wait is null ? null : new("--wait", "-w") { Description = $"Show progress and wait until {wait}." };
        _timeout = wait is null ? SharedOptions.Timeout("How long to wait for the change.") : SharedOptions.Timeout(
            "How long to wait for the change. With --wait, skv then waits as long again for the data to move. "
            + "A timeout does not cancel the change; 'skv cancel' does.",
            "5m");
    }

    public void AddTo(Command command)
    {
        if (_wait is not null)
        {
            command.Options.Add(_wait);
        }

        command.Options.Add(_timeout);
        command.Options.Add(_key);
        command.Options.Add(_json);
        _connection.AddTo(command);
    }

    public Task<int> RunAsync(ParseResult arguments, OperationBody body, CancellationToken cancellation) =>
        RunAsync(arguments, (_, _) => Task.FromResult(body), cancellation);

    /// <param name="find">Gives the change, for which it may ask the cluster within the given time.</param>
    public async Task<int> RunAsync(
        ParseResult arguments, Func<ClusterHttp, TimeSpan, Task<OperationBody>> find, CancellationToken cancellation)
    {
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        var key = arguments.GetValue(_key) is { } given ? SharedOptions.IdempotencyKey("--key", given) : Guid.NewGuid().ToString("n");
        using var cluster = new ClusterHttp(_connection.Read(arguments));
        var body = await find(cluster, patience).ConfigureAwait(false);
        try
        {
            // This status only serves the drain's notes, so the drain goes on without one.
            var before = body is Drain
                ? await new StatusReader(cluster).ReadAsync(cancellation).ConfigureAwait(false)
                : null;
            var change = ChangeAsync(arguments, new ChangeClient(cluster), body, key, patience, cancellation);
            if (_wait is not null && arguments.GetValue(_wait))
            {
                await new SettleWatch(
                    new StatusReader(cluster), ProgressView.ForConsole(), TimeProvider.System, OperationText.Of(body))
                    .RunAsync(change, Awaited(body), patience, cancellation).ConfigureAwait(false);
            }

            await change.ConfigureAwait(false);
            foreach (var note in before is null ? [] : DrainVerb.Notes((Drain)body, before))
            {
                await ErrorOutput.LineAsync(note).ConfigureAwait(false);
            }

            if (body is Drain drain
                && await new StatusReader(cluster).ReadAsync(cancellation).ConfigureAwait(false) is { } status
                && DrainVerb.Warning(drain, status) is { } warning)
            {
                await ErrorOutput.WarnAsync(warning).ConfigureAwait(false);
            }

            return (int)ExitCode.Ok;
        }
        catch (ChangeFailedException failure)
        {
            await ErrorOutput.LineAsync(failure.Message).ConfigureAwait(false);
            return (int)failure.Code;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            await ErrorOutput.LineAsync(
                "Interrupted. The cluster finishes the change if it has started it. "
                + $"Run the same command with --key {key} to get the result.")
                .ConfigureAwait(false);
            return (int)ExitCode.OutcomeUnknown;
        }
    }

    private static IAwaited Awaited(OperationBody body) => body switch
    {
        Drain drain => new NodesDrained(drain.Nodes.Select(node => node.Value).ToHashSet()),
        Leave leave => new ShardsSettled(leave.Groups.Select(group => group.Value).ToHashSet()),
        _ => new ShardsSettled([]),
    };

    /// <summary>Prints as soon as it is known, so that a wait that is broken off has said it.</summary>
    private async Task<long> ChangeAsync(
        ParseResult arguments, ChangeClient client, OperationBody body, string key, TimeSpan patience, CancellationToken cancellation)
    {
        var document = await client.RunAsync(body, key, patience, cancellation).ConfigureAwait(false);
        var number = document.Number ?? throw new ChangeFailedException(
            ExitCode.Failed, "the node's response has no configuration number");
        var result = body is Cancel cancel
            ? cancel.Operation.ToString()
            : number.ToString(CultureInfo.InvariantCulture);
        await Output.LineAsync(arguments.GetValue(_json)
            ? Encoding.UTF8.GetString(OperationJson.Write(document))
            : result).ConfigureAwait(false);
        if (document.Warning is { } warning)
        {
            await ErrorOutput.WarnAsync(warning).ConfigureAwait(false);
        }

        return number;
    }
}
