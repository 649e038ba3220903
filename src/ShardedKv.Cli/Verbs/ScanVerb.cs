using System.Buffers;
using System.CommandLine;
using System.Globalization;
using System.Text;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv scan</c> and <c>skv keys</c>: keys in their order, a part in memory and the next one on its way, whatever the size of the store.</summary>
internal sealed class ScanVerb
{
    private readonly Argument<string?> _prefix = new("prefix") { Description = "Only keys that begin so; without it, all.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<bool> _key64 = new("--key64") { Description = "Prefix, --from and --to are given in base64url (RFC 4648 §5)." };
    private readonly Option<string?> _from = new("--from") { Description = "Only this key and those behind it.", HelpName = "key" };
    private readonly Option<string?> _to = new("--to") { Description = "Only keys before this one.", HelpName = "key" };
    private readonly Option<long?> _limit = WholeNumber.Option<long>("--limit", "Show so many at most.", 1);
    private readonly Option<bool> _descending = new("--descending") { Description = "From the last key to the first." };
    private readonly Option<bool> _keys = new("--keys") { Description = "Print keys only, as 'skv keys' does." };
    private readonly Option<bool> _count = new("--count") { Description = "Print how many keys there are." };

    private readonly Option<bool> _json = new("--json")
    {
        Description = "Print each row as a line of JSON, which 'skv put-many' reads. key64 and value64 are base64url, "
            + "for bytes that are not text; expiresAfterMs is the time that a key has left.",
    };

    private readonly Option<bool> _raw = new("--raw") { Description = "Print bytes as they are, to a file or another program." };
    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout("How long to ask one node after the other for each part.");
    private readonly ReadOptions _read = new();
    private readonly SessionOptions _session = new();

    public static Command Create() => new ScanVerb().Create(
        "scan",
        "Print keys and their values in order: a key, a tab and its value on each line. Backslashes, control characters and bytes that are not text are escaped as \\n or \\xff. "
        + "Of a large value the length is printed, with --json and --raw its head: 'skv get' reads the value.");

    public static Command Keys() => new ScanVerb().Create("keys", "Print keys in order, one on each line: 'scan --keys'.");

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
        var isExport = arguments.GetValue(_json) && scan.Content == ScanContent.Values;
        var check = isExport ? ExportCheck.WarnAsync(_connection.Read(arguments), cancellation) : Task.CompletedTask;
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
                await check.ConfigureAwait(false);
                await _session.ShowAsync(arguments, answer).ConfigureAwait(false);
                return (int)ExitCode.Ok;
            }
        }

        Task<KvAnswer> AskAsync(Key? after, string? token) => client.AskAsync(
            scan with { After = after, Limit = (int)Math.Min(left, Scan.LimitMax) }, new AskOptions { SessionToken = token }, cancellation);
    }

    private KeyRange RangeOf(ParseResult arguments)
    {
        var prefix = KeyOf(arguments.GetValue(_prefix) is { Length: > 0 } text ? text : null);
        return (prefix is { } first ? KeyRange.Prefix(first) : KeyRange.All).Intersect(new KeyRange(KeyOf(arguments.GetValue(_from)), KeyOf(arguments.GetValue(_to))));

        Key? KeyOf(string? text) => text is null ? null : SharedOptions.KeyOf(text, arguments.GetValue(_key64));
    }

    private Func<Scanned, ScanContent, ReadOnlyMemory<byte>> PrinterOf(ParseResult arguments) => (arguments.GetValue(_json), arguments.GetValue(_raw)) switch
    {
        (true, true) => throw new UsageException("--json and --raw are two forms: give one."),
        (_, true) when !Console.IsOutputRedirected => throw new UsageException("--raw prints what a terminal could obey: send it to a file or a program."),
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
