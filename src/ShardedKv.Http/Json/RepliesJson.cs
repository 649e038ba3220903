using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Json;

/// <summary>
/// The replies to several operations as a JSON list, each on a line of its own. An item is a
/// <see cref="ReplyDocument"/>, or the problem that the operation would get as a single request.
/// </summary>
internal static class RepliesJson
{
    /// <param name="isIdentified">The request had an Idempotency-Key.</param>
    public static ReadOnlyMemory<byte> Write(IEnumerable<KvReply> replies, bool isIdentified)
    {
        var text = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions);
        text.Write("["u8);
        var between = "\n"u8;
        foreach (var reply in replies)
        {
            text.Write(between);
            between = ",\n"u8;
            if (reply.Outcome != ReplyOutcome.Ok)
            {
                text.Write(ReplyProblems.Of(reply, isIdentified).Body.Span);
                continue;
            }

            JsonSerializer.Serialize(json, DocumentOf(reply), ContractJson.Types.ReplyDocument);
            json.Reset();
        }

        text.Write("\n]\n"u8);
        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    /// <returns>Null if the text is not a list with one reply for each of the operations.</returns>
    public static ImmutableArray<KvReply>? Read(IReadOnlyList<KvRequest> operations, ReadOnlyMemory<byte> text)
    {
        try
        {
            using var list = JsonDocument.Parse(text);
            return list.RootElement.GetArrayLength() == operations.Count
                ? [.. operations.Zip(list.RootElement.EnumerateArray(), Read)]
                : null;
        }
        catch (Exception failure) when (ContractJson.IsInvalid(failure))
        {
            return null;
        }
    }

    private static ReplyDocument DocumentOf(KvReply reply)
    {
        var (revision, value) = KeyOperations.ResultOf(reply);
        var document = new ReplyDocument
        {
            Revision = revision.Value,
            ExpiresInMs = (long?)(reply as Found)?.ExpiresIn?.TotalMilliseconds,
        };
        if (value is { } bytes)
        {
            (document.Value, document.Value64) = BytesJson.Split(bytes);
            document.LargeBytes = ObjectHead.Of(bytes)?.Length;
        }

        return document;
    }

    private static KvReply Read(KvRequest operation, JsonElement item)
    {
        if (item.TryGetProperty("status"u8, out _))
        {
            var error = item.Deserialize(ContractJson.Types.ErrorDocument)!;
            return ReceivedProblem.Of(error.Status, error)?.ReplyTo(operation)
                ?? throw new FormatException("The problem is not one of the store's.");
        }

        var reply = item.Deserialize(ContractJson.Types.ReplyDocument)!;
        var value = BytesJson.Join(reply.Value, reply.Value64) ?? default;
        TimeSpan? left = reply.ExpiresInMs is { } time ? TimeSpan.FromMilliseconds(time) : null;
        return KeyOperations.ReplyOf(operation.Type, new Revision(reply.Revision), value, left)
            ?? throw new FormatException($"The reply does not fit the operation '{operation.Type.Name}'.");
    }
}

/// <summary>The text of <see cref="RepliesJson"/> as a member of a document.</summary>
[Document("Replies", "The replies, in the order of the request.")]
[JsonConverter(typeof(Converter))]
internal sealed class ReplyList(ReadOnlyMemory<byte> json)
{
    public ReadOnlyMemory<byte> Json => json;

    internal sealed class Converter : JsonConverter<ReplyList>
    {
        public override ReplyList Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            using var list = JsonDocument.ParseValue(ref reader);
            return new ReplyList(JsonMarshal.GetRawUtf8Value(list.RootElement).ToArray());
        }

        public override void Write(Utf8JsonWriter writer, ReplyList value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.Json.Span.TrimEnd((byte)'\n'), skipInputValidation: true);
    }
}
