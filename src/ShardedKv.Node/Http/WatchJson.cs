using System.Buffers;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http;

/// <summary>Changes as JSON: <c>{"kind":"put","key":"cart/17","revision":4,"shard":12,"value":"book"}</c>.</summary>
internal static class WatchJson
{
    /// <summary>For who writes changes one by one.</summary>
    public static JsonWriterOptions LineOptions => ReadableJson.WriterOptions;

    private static readonly JsonEncodedText Next = JsonEncodedText.Encode("next");
    private static readonly JsonEncodedText Changes = JsonEncodedText.Encode("changes");
    private static readonly JsonEncodedText Kind = JsonEncodedText.Encode("kind");
    private static readonly JsonEncodedText Key = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText Key64 = JsonEncodedText.Encode("key64");
    private static readonly JsonEncodedText Revision = JsonEncodedText.Encode("revision");
    private static readonly JsonEncodedText Shard = JsonEncodedText.Encode("shard");

    /// <returns><c>{"next":"{token}","changes":[...]}</c>.</returns>
    public static ReadOnlyMemory<byte> Write(Watched news, bool hasValues)
    {
        var text = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions))
        {
            json.WriteStartObject();
            json.WriteString(Next, news.Next.ToText());
            json.WriteStartArray(Changes);
            foreach (var change in news.Changes)
            {
                Write(json, change, hasValues);
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    /// <param name="next">Goes on behind this change; null: it stands elsewhere.</param>
    public static void Write(Utf8JsonWriter json, in KeyChange change, bool hasValues, SessionToken? next = null)
    {
        json.WriteStartObject();
        json.WriteString(Kind, change.Kind switch
        {
            ChangeKind.Put => "put"u8,
            ChangeKind.Deleted => "deleted"u8,
            ChangeKind.Expired => "expired"u8,
            _ => throw new ArgumentException($"Unknown kind of change: {change.Kind}.", nameof(change)),
        });
        BytesJson.Write(json, Key, Key64, change.Key.Span);
        json.WriteNumber(Revision, change.Revision.Value);
        json.WriteNumber(Shard, change.At.Shard.Value);
        if (hasValues && change.Value is { } value)
        {
            BytesJson.WriteValue(json, value);
        }

        if (next is not null)
        {
            json.WriteString(Next, next.ToText());
        }

        json.WriteEndObject();
    }
}
