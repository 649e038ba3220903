using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ShardedKv.Http.Json;

/// <summary>JSON that people read in a terminal: quotes and letters of all languages stand as they are.</summary>
internal static class ReadableJson
{
    /// <summary>Escapes what JSON itself wants escaped, and no more.</summary>
    public static JsonWriterOptions WriterOptions { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Escapes the three characters by which the text could leave a script or an element of a page that it was put into. They stand in JSON's strings
    /// alone, never in its syntax.</summary>
    /// <param name="json">UTF-8.</param>
    public static ReadOnlyMemory<byte> SafeInPages(ReadOnlyMemory<byte> json)
    {
        var rest = json.Span;
        if (rest.IndexOfAny("<>&"u8) < 0)
        {
            return json;
        }

        var safe = new ArrayBufferWriter<byte>(json.Length + 64);
        while (rest.IndexOfAny("<>&"u8) is var place and >= 0)
        {
            safe.Write(rest[..place]);
            safe.Write(rest[place] switch
            {
                (byte)'<' => "\\u003C"u8,
                (byte)'>' => "\\u003E"u8,
                _ => "\\u0026"u8,
            });
            rest = rest[(place + 1)..];
        }

        safe.Write(rest);
        return safe.WrittenMemory;
    }
}
