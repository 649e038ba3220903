using System.Buffers;
using System.CommandLine;
using System.Text.Json;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv watch</c>: a line for each change, until it is interrupted or nobody reads it any more.</summary>
internal sealed class WatchVerb
{
    private const string Interrupted =
        "No node can report changes now. The watch keeps retrying and will not skip any changes.";
    private const string Resumed = "The watch has resumed.";

    /// <summary>How soon it ends behind the program that it was piped to.</summary>
    private static readonly TimeSpan ReaderInterval = TimeSpan.FromMilliseconds(250);

    private readonly Argument<string?> _key = new("key")
    {
        Description = "Watch only this key. By default all keys are watched.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _prefix = new("--prefix")
    {
        Description = "Only keys with this prefix.",
        HelpName = "text",
    };

    private readonly Option<string?> _from = new("--from")
    {
        Description = "Only this key and those after it.",
        HelpName = "key",
    };

    private readonly Option<string?> _to = new("--to") { Description = "Only keys before this one.", HelpName = "key" };
    private readonly Option<bool> _key64 = new("--key64") { Description = "Key, --prefix, --from and --to are given in base64url (RFC 4648 §5)." };
    private readonly Option<string?> _since = new("--since")
    {
        Description = "Start from this token instead of from now. "
            + "Use the 'next' field of a --json line, or a token printed by --show-token.",
        HelpName = "token",
    };

    private readonly Option<bool> _keys = new("--keys") { Description = "Print keys without their values." };

    private readonly Option<bool> _json = new("--json")
    {
        Description = "Print each change as a line of JSON. "
            + "Pass its 'next' field to --since to resume after that change.",
    };

    private readonly Option<bool> _show = new("--show-token")
    {
        Description = "Print a token to standard error when a new watch starts and when a watch ends. "
            + "The line is 'token: ...'; pass the token to --since to resume.",
    };

    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to try to start the watch, trying each node in turn. "
        + "Once started, the watch keeps retrying through any outage.");
    private readonly ConnectionOptions _connection = new();

    public static Command Create() => new WatchVerb().Command();

    private Command Command()
    {
        var command = new Command(
            "watch",
            "Print changes as they happen, until Ctrl-C. Each line has tab-separated fields: "
            + "the kind (put, deleted or expired), the key, and for put the value. "
            + "Exit code 13 if the store no longer has all changes after --since. "
            + "The watch continues through node restarts, and switches to the next address if its node is cut off.")
        {
            _key, _prefix, _from, _to, _key64, _since, _keys, _json, _show, _timeout,
        };
        _connection.AddTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var watch = new Watch(RangeOf(arguments)) { From = SinceOf(arguments) };
        var (isJson, hasValues) = (arguments.GetValue(_json), !arguments.GetValue(_keys));
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!) });
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await using var reader = new Timer(_ => EndWithoutReader(ending), null, ReaderInterval, ReaderInterval);
        var at = watch.From;
        var isInterrupted = false;
        try
        {
            await foreach (var reply in client.Store.WatchRepliesAsync(watch, null, ending.Token).ConfigureAwait(false))
            {
                if (isInterrupted == (reply is Watched))
                {
                    isInterrupted = !isInterrupted;
                    await ErrorOutput.LineAsync(isInterrupted ? Interrupted : Resumed).ConfigureAwait(false);
                }

                if (reply is not Watched news)
                {
                    continue;
                }

                if (at is null)
                {
                    await ShowAsync(arguments, news.Next).ConfigureAwait(false);
                }

                await Output.BytesAsync(isJson ? JsonLines(news, at ?? news.Next, hasValues) : Lines(news, hasValues)).ConfigureAwait(false);
                at = news.Next;
            }

            throw new InvalidOperationException("The watch ended unexpectedly.");
        }
        catch (WatchException ended)
        {
            await ErrorOutput.LineAsync(Words(ended.Reply)).ConfigureAwait(false);
            return (int)(ended.Reply is Compacted ? ExitCode.Compacted : StoreVerb.Code(ended.Reply));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (int)ExitCode.Ok;
        }
        finally
        {
            await ShowAsync(arguments, at).ConfigureAwait(false);
        }
    }

    private static void EndWithoutReader(CancellationTokenSource ending)
    {
        if (Output.HasNoReader)
        {
            ending.Cancel();
        }
    }

    private static string Words(KvReply reply) => reply switch
    {
        Compacted =>
            "Changes are missing: the store no longer has all changes after the token, or a restore has run since. "
            + "Start a new watch without --since, and then read the keys with 'skv scan'.",
        Rejected rejected => rejected.Detail,
        Unavailable unavailable => unavailable.Reason,
        Busy => "The node cannot accept another watch now. Try another node, or try again later.",
        _ => $"The watch cannot continue: {reply}",
    };

    private static ReadOnlyMemory<byte> Lines(Watched news, bool hasValues)
    {
        var text = new ArrayBufferWriter<byte>(256);
        foreach (var change in news.Changes)
        {
            text.Write(change.Kind switch { ChangeKind.Put => "put\t"u8, ChangeKind.Deleted => "deleted\t"u8, _ => "expired\t"u8 });
            PrintableText.Write(text, change.Key.Span);
            if (hasValues && change.Value is { } value)
            {
                text.Write("\t"u8);
                PrintableText.WriteValue(text, value);
            }

            text.Write("\n"u8);
        }

        return text.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> JsonLines(Watched news, SessionToken at, bool hasValues)
    {
        var text = new ArrayBufferWriter<byte>(256);
        using var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions);
        foreach (var change in news.Changes)
        {
            at = at.With(change.At);
            WatchJson.Write(json, change, hasValues, at);
            json.Flush();
            json.Reset();
            text.Write("\n"u8);
        }

        return PrintableText.OfJson(text.WrittenMemory);
    }

    private KeyRange RangeOf(ParseResult arguments)
    {
        var range = new KeyRange(KeyOf(arguments.GetValue(_from)), KeyOf(arguments.GetValue(_to)));
        range = KeyOf(arguments.GetValue(_prefix) is { Length: > 0 } text ? text : null) is { } prefix ? range.Intersect(KeyRange.Prefix(prefix)) : range;
        range = KeyOf(arguments.GetValue(_key)) is { } key ? range.Intersect(KeyRange.Only(key)) : range;
        return range is { From: { } from, To: { } to } && to <= from
            ? throw new UsageException(
                "No key can match: the key, --prefix, --from and --to have no range in common. "
                + "Give a key, or --prefix, or --from and --to.")
            : range;

        Key? KeyOf(string? given) => given is null ? null : SharedOptions.KeyOf(given, arguments.GetValue(_key64));
    }

    /// <returns>Null: from now on.</returns>
    private SessionToken? SinceOf(ParseResult arguments) => arguments.GetValue(_since) is not { } text ? null
        : SessionToken.TryParse(text, out var token) ? token
        : throw new UsageException($"'{text}' is not a valid watch token. Use one printed by --json or --show-token.");

    private async Task ShowAsync(ParseResult arguments, SessionToken? token)
    {
        if (token is not null && arguments.GetValue(_show))
        {
            await Console.Error.WriteLineAsync("token: " + token.ToText()).ConfigureAwait(false);
        }
    }
}
