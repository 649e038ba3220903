using System.Collections.Immutable;
using System.Text.Json;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Objects that follow each other without a list around them, each on one line or on several.</summary>
internal static class JsonLines
{
    private static readonly JsonReaderOptions Options = new()
    {
        AllowMultipleValues = true,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    public static bool BeginsWithObject(ReadOnlyMemory<byte> text) =>
        StrictText.WithoutByteOrderMark(text).Span.TrimStart(" \t\r\n"u8).StartsWith((byte)'{');

    /// <exception cref="FormatException">The message names the line on which the wrong object begins.</exception>
    public static ImmutableArray<T> Read<T>(ReadOnlyMemory<byte> text, Func<JsonFields, T> read)
    {
        text = StrictText.WithoutByteOrderMark(text);
        var items = ImmutableArray.CreateBuilder<T>();
        var reader = new Utf8JsonReader(text.Span, Options);
        var (line, start) = (1, 0);
        try
        {
            while (reader.Read())
            {
                line += text.Span[start..(int)reader.TokenStartIndex].Count((byte)'\n');
                start = (int)reader.TokenStartIndex;
                reader.Skip();
                items.Add(JsonFields.ReadOne(text[start..(int)reader.BytesConsumed], "Line", line, read));
            }
        }
        catch (JsonException failure)
        {
            throw JsonFields.NotJson($"Line {failure.LineNumber + 1}", failure);
        }

        return items.DrainToImmutable();
    }
}
