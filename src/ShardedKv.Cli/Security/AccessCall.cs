using System.CommandLine;
using System.Text.Json;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Security;

/// <summary>One run of a verb for logins, users, roles or tokens, with the options that all of them have.</summary>
internal sealed record AccessCall(
    ParseResult Arguments, ConnectionOptions Connection, TimeSpan Timeout, bool IsJson, CancellationToken Cancellation)
{
    /// <summary>A client with the caller's credentials.</summary>
    public AccessClient Client => ClientOf(Connection.Read(Arguments));

    /// <summary>Adds the common options to a verb, and sets what it does.</summary>
    public static Command Define(Command command, Func<AccessCall, Task> run)
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout("How long to wait for a response, trying each node in turn.");
        var json = new Option<bool>("--json") { Description = "Print the result as JSON." };
        command.Options.Add(json);
        command.Options.Add(timeout);
        connection.AddTo(command);
        command.SetAction((arguments, cancellation) => run(new AccessCall(
            arguments,
            connection,
            DurationOption.Read(timeout.Name, arguments.GetValue(timeout)!),
            arguments.GetValue(json),
            cancellation)));
        return command;
    }

    public AccessClient ClientOf(KvClientOptions options) => new(options with { Timeout = Timeout }, Cancellation);

    public T? Value<T>(Option<T> option) => Arguments.GetValue(option);

    public T Value<T>(Argument<T> argument) => Arguments.GetValue(argument)!;

    /// <summary>Prints one of the contract's documents with --json, and otherwise the text.</summary>
    public Task PrintAsync(object document, string text) =>
        Output.LineAsync(IsJson ? JsonSerializer.Serialize(document, document.GetType(), ContractJson.Types) : text);

    /// <param name="done">What to print after the change.</param>
    public async Task ChangeAsync(HttpRoute route, object? document, string done) =>
        await ReportAsync(await Client.ChangeAsync(route, document).ConfigureAwait(false), done).ConfigureAwait(false);

    public async Task ReportAsync(AccessChangedDocument changed, string done)
    {
        await PrintAsync(changed, done).ConfigureAwait(false);
        if (changed.UnconfirmedNodes.Length > 0)
        {
            await ErrorOutput.WarnAsync(
                $"These nodes have not confirmed the change: {string.Join(", ", changed.UnconfirmedNodes)}. "
                + "Each keeps the old rules until it hears from the others.").ConfigureAwait(false);
        }
    }
}
