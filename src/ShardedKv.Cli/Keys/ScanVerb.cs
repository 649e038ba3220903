using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Keys;

/// <summary><c>skv scan</c> and <c>skv keys</c>: keys in their order, a part in memory and the next one on its way, whatever the size of the store.</summary>
internal sealed class ScanVerb
{
    private readonly Argument<string?> _prefix = new("prefix")
    {
        Description = "Only keys with this prefix. By default all keys are listed.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _key64 = new("--key64") { Description = "Prefix, --from and --to are given in base64url (RFC 4648 §5)." };

    private readonly Option<string?> _from = new("--from")
    {
        Description = "Only this key and those after it.",
        HelpName = "key",
    };

    private readonly Option<string?> _to = new("--to") { Description = "Only keys before this one.", HelpName = "key" };
    private readonly Option<long?> _limit = WholeNumber.Option<long>("--limit", "Print at most this many keys.", 1);

    private readonly Option<bool> _descending = new("--descending")
    {
        Description = "List the keys in descending order.",
    };

    private readonly Option<bool> _keys = new("--keys") { Description = "Print keys only, as 'skv keys' does." };
    private readonly Option<bool> _count = new("--count") { Description = "Print how many keys there are." };

    private readonly Option<bool> _json = new("--json")
    {
        Description = "Print each row as a line of JSON that 'skv put-many' can read. "
            + "Binary data is in key64 and value64, as base64url; expiresAfterMs is the key's remaining TTL.",
    };

    private readonly Option<bool> _raw = new("--raw")
    {
        Description = "Print bytes without escaping. The output must go to a file or a pipe.",
    };

    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to wait for each page of results, trying each node in turn.");
    private readonly ReadOptions _read = new();
    private readonly SessionOptions _session = new();

    public static Command Create() => new ScanVerb().Create(
        "scan",
        "Print keys and their values in key order. Each line has a key, a tab and its value. "
        + "Backslashes, control characters and binary data are escaped, as in \\n or \\xff. For a large value only the "
        + "length is printed, or with --json and --raw a description of its parts; "
        + "use 'skv get' to read the value.");

    public static Command Keys() => new ScanVerb().Create(
        "keys", "Print keys in order, one per line. Same as 'scan --keys'.");

    private Command Create(string name, string description)
    {
        var command = new Command(name, description) { _prefix, _from, _to, _key64, _limit, _descending, _count, _json, _raw };
        if (name == "scan")
        {
            command.Options.Add(_keys);
        }

        _read.AddTo(command);
        _connection.AddTo(command);
        command.Options.Add(_timeout);
        _session.AddTo(command);
        command.SetAction((arguments, cancellation) => RunAsync(arguments, name == "keys" || arguments.GetValue(_keys), cancellation));
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, bool isKeys, CancellationToken cancellation)
    {
        var print = PrinterOf(arguments);
        var left = arguments.GetValue(_limit) ?? long.MaxValue;
        var scan = new Scan(RangeOf(arguments))
        {
            Content = arguments.GetValue(_count) ? ScanContent.Count : isKeys ? ScanContent.Keys : ScanContent.Values,
            Descending = arguments.GetValue(_descending),
            Tier = _read.Tier(arguments),
        };
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });

        var asked = AskAsync(null, _session.Read(arguments));
        while (true)
        {
            var answer = await asked.ConfigureAwait(false);
            if (answer.Reply is not Scanned part)
            {
                await ErrorOutput.LineAsync(StoreVerb.Words(answer, patience)).ConfigureAwait(false);
                return (int)StoreVerb.Code(answer.Reply);
            }

            left -= part.Count;
            var isLast = part.Next is null || left <= 0;
            asked = isLast ? asked : AskAsync(part.Next, answer.SessionToken);
            await Output.BytesAsync(print(part, scan.Content)).ConfigureAwait(false);
            if (isLast || Output.HasNoReader)
            {
                await _session.ShowAsync(arguments, answer).ConfigureAwait(false);
                return (int)ExitCode.Ok;
            }
        }

        Task<KvAnswer> AskAsync(Key? after, string? token) => client.AskAsync(
            scan with { After = after, Limit = (int)Math.Min(left, Scan.LimitMax) }, new AskOptions { SessionToken = token }, cancellation);
    }

    private KeyRange RangeOf(ParseResult arguments) => SharedOptions.RangeOf(
        arguments.GetValue(_prefix), arguments.GetValue(_from), arguments.GetValue(_to), arguments.GetValue(_key64));

    private Func<Scanned, ScanContent, ReadOnlyMemory<byte>> PrinterOf(ParseResult arguments) => (arguments.GetValue(_json), arguments.GetValue(_raw)) switch
    {
        (true, true) => throw new UsageException("--json and --raw cannot be combined."),
        (_, true) when !Console.IsOutputRedirected => throw new UsageException(
            "--raw can print control sequences that a terminal would execute. "
            + "Redirect the output to a file or a pipe."),
        (true, _) => static (scanned, content) => PrintableText.OfJson(ScanJson.Lines(scanned, content)),
        (_, var isRaw) => (part, content) => Lines(part, content, isRaw),
    };

    /// <summary>A key, a tab and its value on each line.</summary>
    public static ReadOnlyMemory<byte> Lines(Scanned part, ScanContent content, bool isRaw)
    {
        if (content == ScanContent.Count)
        {
            return Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{part.Count}\n"));
        }

        var text = new ArrayBufferWriter<byte>(1024);
        foreach (var row in part.Rows)
        {
            Write(row.Key.Memory, isValue: false);
            if (content == ScanContent.Values)
            {
                text.Write("\t"u8);
                Write(row.Value, isValue: true);
            }

            text.Write("\n"u8);
        }

        return text.WrittenMemory;

        void Write(ReadOnlyMemory<byte> bytes, bool isValue)
        {
            if (isRaw)
            {
                text.Write(bytes.Span);
            }
            else if (isValue)
            {
                PrintableText.WriteValue(text, bytes);
            }
            else
            {
                PrintableText.Write(text, bytes.Span);
            }
        }
    }
}
