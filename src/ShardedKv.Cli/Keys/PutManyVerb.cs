using System.CommandLine;
using System.Globalization;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv put-many</c>: sets the keys of a file, whatever its size.</summary>
internal sealed class PutManyVerb
{
    private static readonly Task<KvAnswer?> SetEarlier = Task.FromResult<KvAnswer?>(new(new ManyAnswered([])));

    // Short sessions leave nearly the whole hour for continuing a run.
    private readonly WriteNumbers _numbers = new(TimeProvider.System) { SessionTime = TimeSpan.FromSeconds(30) };

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "Read the rows from this file. The default, or -, is standard input.",
        HelpName = "path",
    };

    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to retry each chunk of rows, trying each node in turn. Retries never apply a write twice.");
    private readonly WriteOptions _write = new();

    public static Command Create()
    {
        var verb = new PutManyVerb();
        var command = new Command(
            "put-many",
            "Set many keys from JSON rows and print how many were set. The input is a JSON list, "
            + "or one row per line as 'skv scan --json' prints them, such as {\"key\":\"owner\",\"value\":\"dave\"}. "
            + "Use key64 and value64 for base64url, and expiresAfterMs for a TTL. Rows are sent in chunks, "
            + "and the last row of a key wins. "
            + "If a row fails, skv exits with that row's code and does not send the remaining chunks. "
            + "It then prints an --idempotency-key with which the same command continues. Do not give a key of your "
            + "own for many rows, because the nodes then keep about 25 MiB for each million rows for an hour. For "
            + "large values, use 'skv export' and 'skv import'.")
        {
            verb._file,
        };
        verb._connection.AddTo(command);
        command.Options.Add(verb._timeout);
        verb._write.AddTo(command);
        command.SetAction(verb.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        var given = ImportKey.Of(_write.Key(arguments));
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        var (set, sent, reached) = (0L, given.AtStart(), given.AtStart());
        try
        {
            var input = new RowsInput(InputPath.FileOf(arguments.GetValue(_file)));

            // With the user's own key, a chunk that was sent ahead would be refused once its rows were edited.
            var underWayMax = given.IsGenerated ? PutChunks.UnderWayMax : 1;
            var answers = PutChunks.SendAsync(input.ReadAsync, underWayMax, SendAsync, cancellation);
            await foreach (var (puts, answer) in answers.ConfigureAwait(false))
            {
                var code = await ReportAsync(puts, answer, patience).ConfigureAwait(false);
                if (code != ExitCode.Ok)
                {
                    await ErrorOutput.LineAsync(
                        $"The first {set} keys were set, and some later ones may be. To continue within an hour "
                        + $"without setting a key twice, run the same command with --idempotency-key {reached}")
                        .ConfigureAwait(false);
                    return (int)code;
                }

                (set, reached) = (set + puts.Length, reached.After(puts));
                if (reached.Chunks == given.Chunks && reached != given)
                {
                    break;
                }
            }
        }
        catch (UsageException fault) when (set > 0)
        {
            throw new UsageException(
                $"{fault.Message} The first {set} keys were set. To continue after them, "
                + $"run the same command with --idempotency-key {reached}",
                fault.Code);
        }

        if (reached.Chunks <= given.Chunks && reached != given)
        {
            throw new UsageException(
                "The rows are not those of the run that printed this --idempotency-key, so nothing was written. "
                + "Give it the same rows, or leave out the option to set all of them.",
                ExitCode.Refused);
        }

        await Output.LineAsync(set.ToString(CultureInfo.InvariantCulture)).ConfigureAwait(false);
        return (int)ExitCode.Ok;

        Task<KvAnswer?> SendAsync(Put[] puts, CancellationToken ended)
        {
            sent = sent.After(puts);
            return sent.Chunks > given.Chunks ? PutAsync(client, sent, puts, ended) : SetEarlier;
        }
    }

    /// <returns>Null if it was cancelled.</returns>
    private async Task<KvAnswer?> PutAsync(KvClient client, ImportKey key, Put[] puts, CancellationToken ended)
    {
        using var number = key.IsGenerated ? _numbers.Take() : null;
        try
        {
            var request = new PutMany([.. puts]) { Number = number?.Number };
            var with = new AskOptions { IdempotencyKey = key.OfLastChunk() };
            var answer = await client.AskAsync(request, with, ended).ConfigureAwait(false);
            number?.IsAnswered = answer.Reply is ManyAnswered many && many.Replies.All(StoreVerb.IsDone);
            return answer;
        }
        catch (WriteCanceledException)
        {
            return null;
        }
    }

    /// <param name="answer">Null if the user has interrupted the run.</param>
    private static async Task<ExitCode> ReportAsync(Put[] puts, KvAnswer? answer, TimeSpan patience)
    {
        if (answer is null)
        {
            await ErrorOutput.LineAsync("Interrupted.").ConfigureAwait(false);
            return ExitCode.OutcomeUnknown;
        }

        if (answer.Reply is ManyAnswered many)
        {
            return await ManyKeys.NameFailedAsync([.. puts.Select(put => put.Key).Zip(many.Replies)]).ConfigureAwait(false);
        }

        await ErrorOutput.LineAsync(StoreVerb.Words(answer with { IdempotencyKey = null }, patience)).ConfigureAwait(false);
        return StoreVerb.Code(answer.Reply);
    }
}
