using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv break-lock TOKEN</c>: takes a lock away from its holder.</summary>
internal sealed class BreakLockVerb
{
    private readonly Argument<string> _token = new("token")
    {
        Description = "The holder's token as 'skv locks' shows it, such as 12@nightly.",
    };

    private readonly Option<bool> _now = new("--now")
    {
        Description = "Pass the lock on immediately. Use this only if the holder has stopped. A running holder "
            + "learns of it only at its next renewal, and its fencing token works in a shard until the next holder "
            + "has used that shard.",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print the result as JSON." };
    private readonly Option<string> _timeout = SharedOptions.Timeout("How long to retry, trying each node in turn.");
    private readonly ConnectionOptions _connection = new();

    public static Command Create()
    {
        var verb = new BreakLockVerb();
        var command = new Command(
            "break-lock",
            "Take a lock away from its holder. The holder can no longer renew the lock, which passes to the next "
            + "waiter when the holder releases it or it expires. Exit code 1 if the lock is not held with this token. "
            + "With logins, you need the permission 'operate' and the right 'lock' for the lock's name.")
        {
            verb._token, verb._now, verb._json, verb._timeout,
        };
        verb._connection.AddTo(command);
        command.SetAction(verb.RunAsync);
        return command;
    }

    private static string WordsOf(KvReply reply) => reply is LockTaken taken
        ? "The holder can no longer renew the lock. It passes on in "
            + $"{Cells.Time((long)taken.ExpiresIn.TotalMilliseconds)} at the latest, or at once if you add --now."
        : "The lock was taken from its holder.";

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var text = arguments.GetValue(_token)!;
        if (!LockToken.TryParse(text, out var token))
        {
            throw new UsageException(
                $"'{text}' is not a lock's token, such as 12@nightly. 'skv locks' shows the tokens.");
        }

        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        var request = new BreakLock(token.Lock, token.Number) { AtOnce = arguments.GetValue(_now) };
        var answer = await client.AskAsync(request, null, cancellation).ConfigureAwait(false);
        if (LockJson.WriteBreakReply(answer.Reply) is not { } json)
        {
            throw new UsageException(StoreVerb.Words(answer, patience), StoreVerb.Code(answer.Reply));
        }

        if (arguments.GetValue(_json))
        {
            await Output.BytesAsync(json).ConfigureAwait(false);
        }
        else if (answer.Reply is not LockLost)
        {
            await Output.LineAsync(WordsOf(answer.Reply)).ConfigureAwait(false);
        }

        return answer.Reply is LockLost
            ? throw new UsageException($"The lock is not held with the token {token}, or no longer.", ExitCode.Failed)
            : (int)ExitCode.Ok;
    }
}
