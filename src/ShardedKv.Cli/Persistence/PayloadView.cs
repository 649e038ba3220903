using System.Text;
using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Persistence;

/// <summary>Events, snapshots, messages and values as text for people. <see cref="Output.TextAsync"/> escapes what a
/// terminal must not get.</summary>
internal static class PayloadView
{
    public static ReadOnlyMemory<byte> BytesOf(PayloadDocument stored) =>
        BytesJson.Join(stored.Payload, stored.Payload64) ?? default;

    /// <param name="kind">Begins the first line, such as "Event".</param>
    public static string Of(string kind, EventDocument stored)
    {
        string?[] facts =
        [
            $"{kind} {stored.SequenceNr}{(stored.PersistenceId is { } id ? $" of {id}" : "")}",
            stored.Offset is { } offset ? $"offset {offset}" : null,
            stored.Timestamp?.ToString("u", System.Globalization.CultureInfo.InvariantCulture),
            stored.Manifest,
            .. (stored.Tags ?? []).Select(tag => $"tag {tag}"),
        ];
        return MessageText.Cell(string.Join(", ", facts.Where(fact => !string.IsNullOrEmpty(fact)))) + "\n"
            + (stored.Large == true
                ? Indented("(The write that ends here is too large to show. 'skv events' prints it.)")
                : stored.PayloadBytes is null ? ""
                : Indented(Of(stored)));
    }

    /// <summary>JSON is indented, and protobuf is shown by field number.</summary>
    public static string Of(PayloadDocument stored)
    {
        var bytes = BytesOf(stored);
        var text = stored.Protobuf
            ?? (stored.Payload is null
                ? $"bytes {Convert.ToHexStringLower(bytes.Span)}"
                : AsJson(bytes) ?? Encoding.UTF8.GetString(bytes.Span));
        return stored.Protobuf is null && bytes.Length < stored.PayloadBytes
            ? $"{text}\n(These are the first {Cells.Size(bytes.Length)} of {Cells.Size(stored.PayloadBytes)}. An "
                + "export has all.)"
            : text;
    }

    /// <summary>Stored text cannot then pass for a line of the report itself.</summary>
    public static string Indented(string text) => $"    {text.Replace("\n", "\n    ", StringComparison.Ordinal)}\n";

    private static string? AsJson(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            using var json = JsonDocument.Parse(bytes);
            using var text = new MemoryStream();
            using (var writer = new Utf8JsonWriter(
                text, ReadableJson.WriterOptions with { Indented = true, NewLine = "\n" }))
            {
                json.WriteTo(writer);
            }

            return Encoding.UTF8.GetString(text.ToArray());
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
