using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http;

/// <summary>A transaction as a JSON object, <c>{"if":[{"key":"owner","ifValue":"dave"}],"then":[...],"else":[...]}</c>, with the conditions and operations of a batch, and its answer.</summary>
internal static class TransactionJson
{
    /// <summary>Room for a transaction of the greatest size with all of its bytes in base64url, or most of them escaped.</summary>
    public const int TextBytesMax = 4 * Transaction.BytesMax;

    private const string Form =
        "a transaction must be an object such as "
        + "{\"if\":[{\"key\":\"owner\",\"ifValue\":\"dave\"}],"
        + "\"then\":[{\"op\":\"put\",\"key\":\"owner\",\"value\":\"eve\"}],"
        + "\"else\":[{\"op\":\"get\",\"key\":\"owner\"}]}";

    private static readonly JsonEncodedText Conflict = JsonEncodedText.Encode("conflict");
    private static readonly JsonEncodedText Conflict64 = JsonEncodedText.Encode("conflict64");

    /// <summary>A list that is left out is empty.</summary>
    /// <param name="text">UTF-8.</param>
    /// <exception cref="FormatException">The text is no transaction; says what is wrong with which comparison or operation.</exception>
    public static Transaction Read(ReadOnlyMemory<byte> text) => Read(text, BatchOperationJson.Read);

    /// <inheritdoc cref="BatchOperationJson.ReadAsWritten"/>
    public static Transaction ReadAsWritten(ReadOnlyMemory<byte> text) => Read(text, BatchOperationJson.ReadAsWritten);

    private static Transaction Read(
        ReadOnlyMemory<byte> text, Func<JsonFields, KvRequest> operation) => JsonFields.Read(text, Form, root =>
    {
        if (root.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException($"The JSON is not an object: {Form}.");
        }

        if (root.EnumerateObject().FirstOrDefault(member => member.Name is not ("if" or "then" or "else")) is { Value.ValueKind: not JsonValueKind.Undefined } other)
        {
            throw new FormatException(
                $"The transaction has the unknown field '{Excerpt(other.Name)}'; "
                + "the valid fields are if, then and else.");
        }

        return new Transaction(
            List(root, "if", "comparison", ReadCompare),
            List(root, "then", "operation", operation),
            List(root, "else", "operation", operation));
    });

    /// <summary>Each reply on a line of its own.</summary>
    public static ReadOnlyMemory<byte> Write(TransactionDone done)
    {
        var text = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions))
        {
            json.WriteStartObject();
            json.WriteBoolean("held", done.Conflict is null);
            if (done.Conflict is { } key)
            {
                BytesJson.Write(json, Conflict, Conflict64, key.Span);
            }

            json.WritePropertyName("replies");
            json.WriteRawValue(RepliesJson.Write(done.Replies, isIdentified: false).Span.TrimEnd((byte)'\n'), skipInputValidation: true);
            json.WriteEndObject();
        }

        text.Write("\n"u8);
        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    private static ImmutableArray<T> List<T>(JsonElement root, string name, string what, Func<JsonFields, T> read) => !root.TryGetProperty(name, out var list) ? []
        : list.ValueKind == JsonValueKind.Array ? JsonFields.ListOf(list, $"In {name}, {what}", read)
        : throw new FormatException($"The transaction's {name} field is not a list: {Form}.");

    private static Compare ReadCompare(JsonFields fields)
    {
        fields.MustBeObject();
        fields.MustHaveOnly("a comparison", ["key", "key64", "ifRevision", "ifValue", "ifValue64", "ifAbsent", "ifPresent"]);
        return new Compare(fields.Key(), BatchOperationJson.Condition(fields) ?? throw fields.Wrong(
            "has no condition; use ifRevision, ifValue, ifAbsent or ifPresent"));
    }
}
