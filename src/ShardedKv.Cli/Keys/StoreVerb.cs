using System.CommandLine;
using System.Globalization;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary>What the verbs of one key have in common: a key, an address, and exit codes for every answer.</summary>
/// <param name="write">Null: it is a read.</param>
/// <param name="hasKey">False: its request has the keys.</param>
internal sealed class StoreVerb(WriteOptions? write, bool hasKey = true)
{
    private readonly Argument<string> _key = SharedOptions.Key();
    private readonly Option<bool> _key64 = SharedOptions.Key64();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        write is null
            ? "How long to wait for a response, trying each node in turn."
            : "How long to retry. A write that gets no response is sent again, to other nodes too, "
                + "and is applied only once.");

    private readonly Option<string?> _holding = new("--holding")
    {
        Description = "The fencing token of a lock, as 'skv lock' sets it in SKV_LOCK_TOKEN. "
            + "The request is refused if a later holder of the lock has read or written in the key's shard.",
        HelpName = "token",
    };

    private readonly ConnectionOptions _connection = new();
    private readonly SessionOptions _session = new();

    /// <summary>For a write that can stay unconfirmed in a healthy cluster, so that only the nodes can say why.
    /// </summary>
    public bool QuotesNodes { get; init; }

    public void AddTo(Command command)
    {
        if (hasKey)
        {
            command.Arguments.Insert(0, _key);
            command.Options.Add(_key64);
        }

        _connection.AddTo(command);
        command.Options.Add(_timeout);
        _session.AddTo(command);
        command.Options.Add(_holding);
        write?.AddTo(command);
    }

    /// <summary>It was done as it was asked for.</summary>
    public static bool IsDone(KvReply reply) =>
        reply.Outcome == ReplyOutcome.Ok || reply is ManyAnswered or TransactionDone;

    /// <param name="request">Called once all options are read.</param>
    /// <param name="succeed">Called with a reply that is a success.</param>
    public async Task<int> RunAsync(
        ParseResult arguments, Func<Key, CancellationToken, Task<KvRequest>> request, Func<KvReply, Task> succeed, CancellationToken cancellation)
    {
        var key = SharedOptions.KeyOf(arguments.GetValue(_key)!, arguments.GetValue(_key64));
        return await RunAsync(arguments, token => request(key, token), succeed, cancellation).ConfigureAwait(false);
    }

    /// <param name="more">Keys as they were given, beside the first.</param>
    public Key[] KeysOf(ParseResult arguments, IEnumerable<string> more) =>
        [.. more.Prepend(arguments.GetValue(_key)!).Select(key => SharedOptions.KeyOf(key, arguments.GetValue(_key64)))];

    /// <inheritdoc cref="RunAsync(ParseResult, Func{Key, CancellationToken, Task{KvRequest}}, Func{KvReply, Task}, CancellationToken)"/>
    public Task<int> RunAsync(
        ParseResult arguments, Func<CancellationToken, Task<KvRequest>> request, Func<KvReply, Task> succeed, CancellationToken cancellation) => AskAsync(
            arguments,
            async (client, with, holding) => await client.AskAsync(await request(cancellation).ConfigureAwait(false) with { Holding = holding }, with, cancellation).ConfigureAwait(false),
            (_, reply) => succeed(reply),
            cancellation);

    /// <summary>The key that was given.</summary>
    public Key KeyOf(ParseResult arguments) => SharedOptions.KeyOf(arguments.GetValue(_key)!, arguments.GetValue(_key64));

    /// <param name="ask">Called once all options are read; with the lock's token, if there is one.</param>
    /// <param name="succeed">Called with a reply that is a success, while the client is open.</param>
    public async Task<int> AskAsync(
        ParseResult arguments, Func<KvClient, AskOptions, LockToken?, Task<KvAnswer>> ask, Func<KvClient, KvReply, Task> succeed, CancellationToken cancellation)
    {
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        var key = write?.Key(arguments);
        var with = new AskOptions
        {
            IdempotencyKey = key,
            SessionToken = _session.Read(arguments),
            KeyGenerated = generated => key = generated,
        };
        LockToken? holding = arguments.GetValue(_holding) is not { } text ? null
            : LockToken.TryParse(text, out var token) ? token
            : throw new UsageException($"--holding takes a lock token, such as 17@backup, not '{text}'.");
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        try
        {
            var answer = await ask(client, with, holding).ConfigureAwait(false);
            await _session.ShowAsync(arguments, answer).ConfigureAwait(false);
            if (IsDone(answer.Reply))
            {
                await succeed(client, answer.Reply).ConfigureAwait(false);
                return (int)ExitCode.Ok;
            }

            await ErrorOutput.LineAsync(Words(answer, patience, QuotesNodes)).ConfigureAwait(false);
            return (int)Code(answer.Reply);
        }
        catch (ObjectException broken)
        {
            await ErrorOutput.LineAsync(broken.Message).ConfigureAwait(false);
            return (int)LargeValue.CodeOf(broken);
        }
        catch (OutputException lost) when (key is not null)
        {
            // After get-and-delete, the store's memory of its answer is the only copy of the value.
            throw new OutputException(
                $"{lost.Message.TrimEnd('.')}. To get the result without writing again, {SameCommand(key)}");
        }
        catch (WriteCanceledException canceled)
        {
            await ErrorOutput.LineAsync(
                $"Interrupted: the write may or may not have been applied. {AskAgain(canceled.IdempotencyKey)}")
                .ConfigureAwait(false);
            return (int)ExitCode.OutcomeUnknown;
        }
    }

    /// <summary>The one thing to do when nobody knows whether a write is done.</summary>
    private static string AskAgain(string key) => $"To retry without the risk of writing twice, {SameCommand(key)}";

    /// <summary>It ends a message, without a full stop that could be copied with the key.</summary>
    private static string SameCommand(string key) => $"run the same command with --idempotency-key {key}";

    public static string Words(KvAnswer answer, TimeSpan patience, bool quotesNodes = false) => answer.Reply switch
    {
        OutcomeUnknown unknown when answer is { IdempotencyKey: { } key, Problem.IsUnknown: true } =>
            $"The write may or may not have been applied: {unknown.Reason} {AskAgain(key)}",
        Unavailable unavailable when answer.Problem is { IsUnknown: true } => unavailable.Reason,
        OutcomeUnknown when answer is { IdempotencyKey: { } key, Problem: { Name: "" } foreign } =>
            $"The write may or may not have been applied: {foreign} {AskAgain(key)}",
        OutcomeUnknown when answer is { IdempotencyKey: { } key, Problem: { Status: 401 or 403 } denied } =>
            $"The write may or may not have been applied, and its retry was refused: {denied} {AskAgain(key)}",
        OutcomeUnknown unknown when answer.IdempotencyKey is { } key =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"The write may or may not have been applied: no node confirmed it within {patience.TotalSeconds} s. "
                + $"{(quotesNodes ? unknown.Reason : "'skv health' shows what is wrong.")} {AskAgain(key)}"),
        OutcomeUnknown unknown => $"The write may or may not have been applied: {unknown.Reason}",
        TransactionRefused refused when answer.Problem is { } problem => $"{refused.Key}: {problem}",
        _ when answer.Problem is { } problem => problem.ToString(),
        Unavailable unavailable => unavailable.Reason,
        Rejected rejected => rejected.Detail,
        ConditionFailed { Current: { } current } => FormattableString.Invariant($"The condition does not hold: the key is at revision {current.Revision.Value}."),
        ConditionFailed => "The condition does not hold: the key is absent.",
        { MaySendAgain: true } =>
            $"The cluster cannot handle the request now ({answer.Reply}). "
            + "Try again later; 'skv health' shows what is wrong.",
        _ => throw new InvalidOperationException("The request was refused without a reason."),
    };

    public static ExitCode Code(KvReply reply) => reply.Outcome switch
    {
        ReplyOutcome.Ok => ExitCode.Ok,
        ReplyOutcome.Absent => ExitCode.Failed,
        ReplyOutcome.ConditionFailed => ExitCode.ConditionFailed,
        ReplyOutcome.Rejected => ExitCode.Refused,
        ReplyOutcome.Busy or ReplyOutcome.NoRoom or ReplyOutcome.Unavailable => ExitCode.Unavailable,
        ReplyOutcome.Unknown => ExitCode.OutcomeUnknown,
        _ => throw new ArgumentException($"The outcome {reply.Outcome} has no exit code.", nameof(reply)),
    };
}
