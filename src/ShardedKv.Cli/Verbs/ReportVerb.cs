using System.CommandLine;
using System.Text;
using ShardedKv.Client.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary>What the verbs that show something of the cluster have in common: one question to one node, as a table or as JSON.</summary>
internal sealed class ReportVerb
{
    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to wait for a response, trying each node in turn.");
    private readonly Option<bool> _json = new("--json") { Description = "Print the node's response as JSON." };

    public void AddTo(Command command)
    {
        _connection.AddTo(command);
        command.Options.Add(_timeout);
        command.Options.Add(_json);
    }

    /// <param name="table">Of the answer's body, for people; with the verb's exit code.</param>
    /// <param name="json">Of the answer's body, in place of the whole.</param>
    public async Task<int> RunAsync(
        ParseResult arguments,
        string target,
        Func<ReadOnlyMemory<byte>, (string Text, ExitCode Code)> table,
        CancellationToken cancellation,
        Func<ReadOnlyMemory<byte>, string>? json = null)
    {
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var cluster = new ClusterHttp(_connection.Read(arguments));
        switch (await cluster.SendAsync(new NodeRequest(HttpMethod.Get, target), patience, cancellation).ConfigureAwait(false))
        {
            case NodeAnswer.Answered { IsSuccess: true } answer:
                var (text, code) = table(answer.Body);
                await Output.TextAsync(arguments.GetValue(_json) ? (json ?? Whole)(answer.Body) : text).ConfigureAwait(false);
                return (int)code;
            case NodeAnswer.Answered refused:
                await ErrorOutput.LineAsync(refused.Words).ConfigureAwait(false);
                return (int)(refused.Status switch
                {
                    400 or 401 or 403 => ExitCode.Refused,
                    404 => ExitCode.Failed,
                    _ => ExitCode.Unavailable,
                });
            case var failure:
                await ErrorOutput.LineAsync("no node answers: " + failure.Words).ConfigureAwait(false);
                return (int)ExitCode.Unavailable;
        }
    }

    private static string Whole(ReadOnlyMemory<byte> body) => Encoding.UTF8.GetString(body.Span) + Environment.NewLine;
}
