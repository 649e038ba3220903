using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http;

/// <summary>Replies as a JSON list, each on a line of its own: the revision, with the value where it has one, or the problem that the request would be answered by itself.</summary>
internal static class RepliesJson
{
    private static readonly JsonEncodedText Revision = JsonEncodedText.Encode("revision");
    private static readonly JsonEncodedText ExpiresInMs = JsonEncodedText.Encode("expiresInMs");

    /// <param name="isIdentified">The request had an Idempotency-Key.</param>
    /// <returns>UTF-8.</returns>
    public static ReadOnlyMemory<byte> Write(IEnumerable<KvReply> replies, bool isIdentified)
    {
        var text = new ArrayBufferWriter<byte>(1024);
        using var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions);
        text.Write("["u8);
        var between = "\n"u8;
        foreach (var reply in replies)
        {
            text.Write(between);
            Write(text, json, reply, isIdentified);
            between = ",\n"u8;
        }

        text.Write("\n]\n"u8);
        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    private static void Write(ArrayBufferWriter<byte> text, Utf8JsonWriter json, KvReply reply, bool isIdentified)
    {
        var (revision, value) = reply switch
        {
            Done done => (done.Revision, default(ReadOnlyMemory<byte>?)),
            Found found => (found.Revision, (ReadOnlyMemory<byte>?)found.Value),
            Replaced replaced => (replaced.Revision, (ReadOnlyMemory<byte>?)replaced.Previous),
            Counted counted => (counted.Revision, (ReadOnlyMemory<byte>?)Encoding.ASCII.GetBytes(counted.Value.ToString(CultureInfo.InvariantCulture))),
            _ => default,
        };
        if (revision == default)
        {
            text.Write(ReplyProblems.Of(reply, isIdentified).Body.Span);
            return;
        }

        json.WriteStartObject();
        json.WriteNumber(Revision, revision.Value);
        if (value is { } bytes)
        {
            BytesJson.WriteValue(json, bytes);
        }

        if (reply is Found { ExpiresIn: { } left })
        {
            json.WriteNumber(ExpiresInMs, (long)left.TotalMilliseconds);
        }

        json.WriteEndObject();
        json.Flush();
        json.Reset();
    }
}
