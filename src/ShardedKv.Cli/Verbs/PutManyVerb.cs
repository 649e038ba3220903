using System.CommandLine;
using System.Globalization;
using ShardedKv.Client;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv put-many</c>: sets the keys of a file, whatever its size, a part after the other.</summary>
internal sealed class PutManyVerb
{
    /// <summary>Of a part: enough for all shards to have some.</summary>
    private const int PutsMax = 2000;
    private const int BytesMax = PutMany.BytesMax / 4;

    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "Read the rows from this file instead of standard input.",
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
            + "Use key64 and value64 for base64url, and expiresAfterMs for a TTL. Rows are sent in chunks. "
            + "If a row fails, skv exits with that row's code and does not send the remaining chunks.")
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
        var name = _write.Key(arguments) ?? Guid.NewGuid().ToString("n");
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        var (set, part) = (0L, 0);
        try
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var rows = new RowsInput(arguments.GetValue(_file)).ReadAsync(ended.Token);
            await foreach (var puts in AheadAsync(PartsAsync(rows), ended).ConfigureAwait(false))
            {
                var code = await PutAsync(puts).ConfigureAwait(false);
                if (code != ExitCode.Ok)
                {
                    await ErrorOutput.LineAsync(
                        $"The first {set} keys were set, and some later ones may be. To continue within an hour "
                        + $"without setting a key twice, run the same command with --idempotency-key {name}")
                        .ConfigureAwait(false);
                    return (int)code;
                }

                set += puts.Length;
            }
        }
        catch (UsageException fault) when (set > 0)
        {
            throw new UsageException($"{fault.Message} The first {set} keys were set.", fault.Code);
        }

        await Output.LineAsync(set.ToString(CultureInfo.InvariantCulture)).ConfigureAwait(false);
        return (int)ExitCode.Ok;

        async Task<ExitCode> PutAsync(Put[] puts)
        {
            KvAnswer answer;
            try
            {
                answer = await client.AskAsync(new PutMany([.. puts]), new AskOptions { IdempotencyKey = $"{name}/{++part}" }, cancellation).ConfigureAwait(false);
            }
            catch (WriteCanceledException)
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

    /// <summary>Reads each part while the one before it is sent. Parts are still sent one at a time, so that the last
    /// row of a key wins.</summary>
    /// <param name="ended">Is cancelled to end the reading when the caller stops early.</param>
    private static async IAsyncEnumerable<Put[]> AheadAsync(IAsyncEnumerable<Put[]> parts, CancellationTokenSource ended)
    {
        var reader = parts.GetAsyncEnumerator(CancellationToken.None);
        var next = reader.MoveNextAsync().AsTask();
        try
        {
            while (await next.ConfigureAwait(false))
            {
                var part = reader.Current;
                next = Task.Run(() => reader.MoveNextAsync().AsTask(), CancellationToken.None);
                yield return part;
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await reader.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static async IAsyncEnumerable<Put[]> PartsAsync(IAsyncEnumerable<Put> puts)
    {
        var part = new List<Put>();
        var bytes = 0;
        await foreach (var put in puts.ConfigureAwait(false))
        {
            var size = put.Key.Memory.Length + put.Value.Length;
            if (part.Count == PutsMax || (part.Count > 0 && bytes + size > BytesMax))
            {
                yield return [.. part];
                part.Clear();
                bytes = 0;
            }

            part.Add(put);
            bytes += size;
        }

        if (part.Count > 0)
        {
            yield return [.. part];
        }
    }
}
