using System.Buffers;
using System.Buffers.Text;
using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv events</c>: shows the stored events of one persistent actor.</summary>
internal sealed class EventsVerb
{
    private readonly Argument<string> _id = new("persistence-id") { Description = "The actor's persistence ID." };
    private readonly Option<long?> _from = WholeNumber.Option<long>("--from", "Only this sequence number and higher ones.", 0);
    private readonly Option<long?> _to = WholeNumber.Option<long>("--to", "Only this sequence number and lower ones.", 0);
    private readonly Option<long?> _limit = WholeNumber.Option<long>("--limit", "Print at most this many events.", 1);
    private readonly Option<bool> _json = new("--json")
    {
        Description = "Print each event as a line of JSON, with its writer and serializer. "
            + "Binary data is in payload64, as base64url.",
    };

    private readonly JournalOptions _journal = new();

    public static Command Create()
    {
        var verb = new EventsVerb();
        var command = new Command(
            "events",
            "Print the events of a persistent actor. Each line has the sequence number, the time, the manifest, the tags "
            + "and the serialized event, separated by tabs and escaped as 'skv scan' does. "
            + "'skv entity show' is easier to read, and has the snapshots. Exit code 1 if the persistence ID is "
            + "unknown.")
        {
            verb._id,
            verb._from,
            verb._to,
            verb._limit,
            verb._json,
        };
        verb._journal.AddTo(command);
        command.SetAction((arguments, cancellation) =>
            Encoding.UTF8.GetByteCount(arguments.GetValue(verb._id)!) is 0 or > JournalKeys.IdBytesMax
                ? throw new UsageException($"A persistence ID must have 1 to {JournalKeys.IdBytesMax} bytes.")
                : verb._journal.RunAsync(arguments, journal => verb.PrintAsync(arguments, journal), cancellation));
        return command;
    }

    private static void WriteText(ArrayBufferWriter<byte> text, NumberedEvent numbered)
    {
        var stored = numbered.Event;
        var manifest = stored.AdapterManifest.Length > 0 ? stored.AdapterManifest : stored.Type.Manifest;
        var number = numbered.SequenceNr.ToString(CultureInfo.InvariantCulture);
        foreach (var column in new[] { number, TimeOf(stored), manifest, string.Join(',', stored.Tags) })
        {
            PrintableText.Write(text, Encoding.UTF8.GetBytes(column));
            text.Write("\t"u8);
        }

        PrintableText.Write(text, stored.Payload.Span);
    }

    private static void WriteJson(ArrayBufferWriter<byte> text, NumberedEvent numbered)
    {
        var stored = numbered.Event;
        using var json = new Utf8JsonWriter(text);
        json.WriteStartObject();
        json.WriteNumber("sequenceNr", numbered.SequenceNr);
        json.WriteString("timestamp", TimeOf(stored));
        json.WriteString("writer", stored.Writer);
        json.WriteString("adapterManifest", stored.AdapterManifest);
        json.WriteNumber("serializerId", stored.Type.SerializerId);
        json.WriteString("serializerManifest", stored.Type.Manifest);
        json.WriteStartArray("tags");
        foreach (var tag in stored.Tags)
        {
            json.WriteStringValue(tag);
        }

        json.WriteEndArray();

        // In segments, because a large event exceeds what the writer takes at once.
        var isText = Utf8.IsValid(stored.Payload.Span);
        json.WritePropertyName(isText ? "payload" : "payload64");
        var rest = isText ? stored.Payload.Span : Base64Url.EncodeToUtf8(stored.Payload.Span);
        do
        {
            var segment = rest[..Math.Min(rest.Length, 1 << 20)];
            rest = rest[segment.Length..];
            json.WriteStringValueSegment(segment, isFinalSegment: rest.IsEmpty);
        }
        while (!rest.IsEmpty);

        json.WriteEndObject();
    }

    /// <summary>An event that was copied from another plugin can have any number as its timestamp.</summary>
    private static string TimeOf(StoredEvent stored) =>
        new DateTime(Math.Clamp(stored.Timestamp, 0, DateTime.MaxValue.Ticks), DateTimeKind.Utc)
            .ToString("O", CultureInfo.InvariantCulture);

    private async Task<ExitCode> PrintAsync(ParseResult arguments, JournalBrowser journal)
    {
        var id = arguments.GetValue(_id)!;
        if (await journal.HighestAsync(id).ConfigureAwait(false) is not { } highest)
        {
            await ErrorOutput.LineAsync($"The journal has no persistence ID '{id}'. 'skv persistence-ids' lists them.")
                .ConfigureAwait(false);
            return ExitCode.Failed;
        }

        Action<ArrayBufferWriter<byte>, NumberedEvent> write = arguments.GetValue(_json) ? WriteJson : WriteText;
        var (from, to) = (arguments.GetValue(_from) ?? 1, Math.Min(highest, arguments.GetValue(_to) ?? highest));
        await foreach (var events in journal.EventsAsync(id, from, to, arguments.GetValue(_limit) ?? long.MaxValue).ConfigureAwait(false))
        {
            var text = new ArrayBufferWriter<byte>();
            foreach (var numbered in events)
            {
                write(text, numbered);
                text.Write("\n"u8);
            }

            await Output.BytesAsync(text.WrittenMemory).ConfigureAwait(false);
            if (Output.HasNoReader)
            {
                break;
            }
        }

        return ExitCode.Ok;
    }
}
