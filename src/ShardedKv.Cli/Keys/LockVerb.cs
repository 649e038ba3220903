using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Hosting;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv lock NAME -- COMMAND</c>: runs a command while it holds a lock; without a command, says who has it.</summary>
internal sealed class LockVerb
{
    private readonly Argument<string> _name = new("name")
    {
        Description = "The lock's name, as UTF-8 text. A lock is unrelated to a key of the same name.",
    };

    private readonly Argument<string[]> _command = new("command")
    {
        Description = "The command to run and its arguments, after --. It receives the fencing token in "
            + "SKV_LOCK_TOKEN. Without a command, skv prints the holder's token, the time left and the number of "
            + "waiters, separated by tabs. 'skv locks' shows more.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string> _for = new("--for")
    {
        Description = "The lock's time to live (TTL). If this machine fails, the lock is released after this time. "
            + "skv renews the lock every third of the TTL.",
        DefaultValueFactory = _ => "15s",
        HelpName = "duration",
    };

    private readonly Option<string?> _wait = new("--wait")
    {
        Description = "Give up with exit code 14 if the lock is not acquired within this time. "
            + "By default skv waits indefinitely.",
        HelpName = "duration",
    };

    private readonly Option<bool> _try = new("--no-wait")
    {
        Description = "Exit at once with code 14 if another client holds the lock.",
    };

    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to retry the first request, trying each node in turn. "
        + "This does not limit the wait for the lock; see --wait.");
    private readonly ConnectionOptions _connection = new();

    public static Command Create() => new LockVerb().Command();

    private Command Command()
    {
        var command = new Command(
            "lock",
            "Run a command while holding a lock. Example: skv lock nightly -- ./report.sh. "
            + "Waiting clients get the lock in order of arrival. "
            + "If skv is killed, the command and its child processes are stopped. Exits with the command's exit code, "
            + "or with 14 if skv could not acquire the lock, or lost it and stopped the command. "
            + "skv forwards SIGINT, SIGTERM and SIGHUP to the command. To stop it, the helper process lock-guard "
            + "sends SIGTERM, and SIGKILL after a tenth of --for. On Windows it stops them at once. "
            + "A command that ends by itself can leave a daemon running, and "
            + "a child that has left the process group survives a SIGKILL to that group. With logins, the command "
            + "must use the token as the same user; it inherits variables such as SKV_TOKEN_FILE, but no options.")
        {
            _name, _command, _for, _wait, _try, _timeout,
        };
        _connection.AddTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = SharedOptions.KeyOf(arguments.GetValue(_name)!, base64: false);
        var lasts = DurationOption.Read("--for", arguments.GetValue(_for)!);
        TimeSpan? patience = arguments.GetValue(_try) ? TimeSpan.Zero : arguments.GetValue(_wait) is { } wait ? DurationOption.Read("--wait", wait) : null;
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!) });
        if (arguments.GetValue(_command) is not { Length: > 0 } command)
        {
            return await ShowAsync(client, name, cancellation).ConfigureAwait(false);
        }

        using var signals = new CommandSignals();
        try
        {
            var held = await GetAsync(client, name, lasts, patience, signals.Interrupted).ConfigureAwait(false);
            if (held is null)
            {
                await ErrorOutput.LineAsync($"Another client holds the lock {name}.").ConfigureAwait(false);
                return (int)ExitCode.LockTaken;
            }

            await using (held.ConfigureAwait(false))
            {
                return await new LockedCommand(command, signals).RunAsync(held, lasts).ConfigureAwait(false);
            }
        }
        catch (LockException refused)
        {
            await ErrorOutput.LineAsync(refused.Message).ConfigureAwait(false);
            return (int)StoreVerb.Code(refused.Reply);
        }
        catch (OperationCanceledException) when (signals.Code is not null)
        {
            return signals.Code.Value;
        }
    }

    /// <param name="patience">Null: without end.</param>
    /// <returns>Null: the time is over.</returns>
    private static async Task<HeldLock?> GetAsync(KvClient client, Key name, TimeSpan lasts, TimeSpan? patience, CancellationToken interrupted)
    {
        if (await client.TryLockAsync(name, lasts, interrupted).ConfigureAwait(false) is { } free)
        {
            return free;
        }

        if (patience == TimeSpan.Zero)
        {
            return null;
        }

        await ErrorOutput.LineAsync($"Waiting for the lock {name}.").ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        end.CancelAfter(patience ?? Timeout.InfiniteTimeSpan);
        try
        {
            return await client.LockAsync(name, lasts, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!interrupted.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<int> ShowAsync(KvClient client, Key name, CancellationToken cancellation)
    {
        var answer = await client.AskAsync(new GetLock(name), null, cancellation).ConfigureAwait(false);
        switch (answer.Reply)
        {
            case LockTaken taken:
                await Output.LineAsync(FormattableString.Invariant($"{taken.By}\texpires in {(long)taken.ExpiresIn.TotalMilliseconds}ms unless renewed\t{taken.Ahead - 1} waiting")).ConfigureAwait(false);
                return (int)ExitCode.Ok;
            case NotFound:
                await Output.LineAsync("free").ConfigureAwait(false);
                return (int)ExitCode.Ok;
            default:
                await ErrorOutput.LineAsync(StoreVerb.Words(answer, TimeSpan.Zero)).ConfigureAwait(false);
                return (int)StoreVerb.Code(answer.Reply);
        }
    }
}
