using System.CommandLine;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;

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
        using var cluster = Connect(arguments);
        var body = await GetAsync(arguments, cluster, target, cancellation).ConfigureAwait(false);
        var (text, code) = table(body);
        await Output.TextAsync(WantsJson(arguments) ? (json ?? Whole)(body) : text).ConfigureAwait(false);
        return (int)code;
    }

    public ClusterHttp Connect(ParseResult arguments) => new(_connection.Read(arguments));

    public bool WantsJson(ParseResult arguments) => arguments.GetValue(_json);

    /// <summary>Prints a document, as JSON or as a table.</summary>
    public Task PrintAsync<T>(ParseResult arguments, T document, JsonTypeInfo<T> type, Func<T, string> table) =>
        Output.TextAsync(
            WantsJson(arguments) ? Encoding.UTF8.GetString(ContractJson.Line(document, type).Span) : table(document));

    /// <inheritdoc cref="GetAsync(ParseResult, ClusterHttp, string, CancellationToken)"/>
    public async Task<T> GetAsync<T>(
        ParseResult arguments, ClusterHttp cluster, string target, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        var body = await GetAsync(arguments, cluster, target, cancellation).ConfigureAwait(false);
        return ContractJson.TryRead(body, type, document => document) ?? throw new UsageException(
            "The response did not come from a node of this store, or a proxy changed it.", ExitCode.Unavailable);
    }

    /// <summary>Reads the rows of all pages.</summary>
    /// <param name="target">Gets the position of the page, which is null for the first.</param>
    public async Task<TRow[]> ListAsync<TPage, TRow>(
        ParseResult arguments,
        Func<string?, string> target,
        JsonTypeInfo<TPage> type,
        Func<TPage, (TRow[] Rows, string? Next)> read,
        CancellationToken cancellation)
        where TPage : class
    {
        using var cluster = Connect(arguments);
        var (all, next) = (new List<TRow>(), default(string));
        do
        {
            var page = await GetAsync(arguments, cluster, target(next), type, cancellation).ConfigureAwait(false);
            (var rows, next) = read(page);
            all.AddRange(rows);
        }
        while (next is not null);

        return [.. all];
    }

    public static string Whole(ReadOnlyMemory<byte> body) => Encoding.UTF8.GetString(body.Span) + Environment.NewLine;

    /// <exception cref="UsageException">No node has answered with a success.</exception>
    public Task<ReadOnlyMemory<byte>> GetAsync(
        ParseResult arguments, ClusterHttp cluster, string target, CancellationToken cancellation) =>
        GetAsync(cluster, target, Timeout(arguments), cancellation);

    public TimeSpan Timeout(ParseResult arguments) => DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);

    /// <exception cref="UsageException">No node has answered with a success.</exception>
    public static async Task<ReadOnlyMemory<byte>> GetAsync(
        ClusterHttp cluster, string target, TimeSpan patience, CancellationToken cancellation)
    {
        var request = new NodeRequest(HttpMethod.Get, target);
        return await cluster.SendAsync(request, patience, cancellation).ConfigureAwait(false) switch
        {
            NodeAnswer.Answered { IsSuccess: true } answer => answer.Body,
            NodeAnswer.Answered refused => throw new UsageException(refused.Words, refused.Status switch
            {
                400 or 401 or 403 or 409 => ExitCode.Refused,
                404 => ExitCode.Failed,
                _ => ExitCode.Unavailable,
            }),
            var failure => throw new UsageException("no node answers: " + failure.Words, ExitCode.Unavailable),
        };
    }
}
