using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text.Json;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Http.Json;

/// <summary>Converts a transaction and its result to and from JSON.</summary>
internal static class TransactionJson
{
    /// <summary>Room for the largest transaction with all of its bytes in base64url, or most of them escaped.</summary>
    public const int TextBytesMax = 4 * Transaction.BytesMax;

    private const string ReadsField = "reads64";

    private const string Form =
        "a transaction must be an object such as "
        + "{\"if\":[{\"key\":\"owner\",\"ifValue\":\"dave\"}],"
        + "\"then\":[{\"op\":\"put\",\"key\":\"owner\",\"value\":\"eve\"}],"
        + "\"else\":[{\"op\":\"get\",\"key\":\"owner\"}]}";

    private static readonly string[] Lists = ["if", "then", "else"];

    private static readonly DocumentReader<ComparisonDocument> Comparisons =
        new(ContractJson.Types.ComparisonDocument, "a comparison");

    /// <summary>A list that is left out is empty.</summary>
    /// <exception cref="FormatException">The text is not a valid transaction. The message says why.</exception>
    public static Transaction Read(ReadOnlyMemory<byte> text) =>
        JsonFields.Read(text, Form, static root => Read(root, KeyOperationJson.Read));

    /// <inheritdoc cref="KeyOperationJson.ReadAsWritten"/>
    public static Transaction ReadAsWritten(ReadOnlyMemory<byte> text) =>
        JsonFields.Read(text, Form, static root => Read(root, KeyOperationJson.ReadAsWritten));

    /// <exception cref="ArgumentException">A comparison or an operation is not allowed in a transaction.</exception>
    public static byte[] Write(Transaction transaction)
    {
        var document = new TransactionDocument
        {
            If = transaction.If.IsDefault ? [] : [.. transaction.If.Select(DocumentOf)],
            Then = KeyOperationJson.DocumentsOf(transaction.Then),
            Else = KeyOperationJson.DocumentsOf(transaction.Else),
            Reads64 = transaction.Reads.IsEmpty
                ? null
                : [.. transaction.Reads.Select(one => new Base64Bytes(one.Encoded))],
        };
        return ContractJson.Write(document, ContractJson.Types.TransactionDocument);

        ComparisonDocument DocumentOf(Compare compare) => compare.Condition is IfFence { Fence: var fence }
            ? new() { Key64 = new Base64Bytes(compare.Key.Memory), IfFence64 = new Base64Bytes(fence.Encode()) }
            : ConditionJson.With(
                new ComparisonDocument { Key64 = new Base64Bytes(compare.Key.Memory) },
                compare.Condition ?? throw new ArgumentException(
                    $"the comparison of {compare.Key} has no condition", nameof(transaction)));
    }

    public static ReadOnlyMemory<byte> Write(TransactionDone done)
    {
        var answer = new TransactionAnswerDocument
        {
            Held = done.Conflict is null,
            Replies = new ReplyList(RepliesJson.Write(done.Replies, isIdentified: false)),
        };
        if (done.Conflict is { } key)
        {
            (answer.Conflict, answer.Conflict64) = BytesJson.Split(key.Memory);
        }

        return ContractJson.Line(answer, ContractJson.Types.TransactionAnswerDocument);
    }

    /// <returns>Null if the text is not the response to this transaction.</returns>
    public static TransactionDone? ReadReply(Transaction transaction, ReadOnlyMemory<byte> text) =>
        ContractJson.TryRead(text, ContractJson.Types.TransactionAnswerDocument, answer =>
        {
            var conflict = BytesJson.KeyOf(answer.Conflict, answer.Conflict64);
            var operations = answer.Held ? transaction.Then : transaction.Else;
            var told = transaction.OutcomeOnly
                ? []
                : RepliesJson.Read(operations.IsDefault ? [] : operations, answer.Replies.Json);
            return answer.Held == (conflict is null) && told is { } replies
                    ? new TransactionDone(conflict, replies)
                    : null;
        });

    private static Transaction Read(JsonElement root, Func<JsonFields, KvRequest> operation)
    {
        if (root.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException($"The JSON is not an object: {Form}.");
        }

        if (root.EnumerateObject().Select(member => member.Name).Except([.. Lists, ReadsField]).FirstOrDefault()
            is { } other)
        {
            throw new FormatException(
                $"The transaction has the unknown field '{Excerpt(other)}'; the valid fields are {Listed(Lists)}.");
        }

        return new Transaction(
            List(root, "if", "comparison", ReadCompare),
            List(root, "then", "operation", operation),
            List(root, "else", "operation", operation))
        {
            Reads = root.TryGetProperty(ReadsField, out var reads) ? ReadsOf(reads) : [],
        };
    }

    private static ImmutableArray<CollectionReads> ReadsOf(JsonElement list)
    {
        try
        {
            var encoded = list.EnumerateArray().Select(one => Base64Url.DecodeFromChars(one.GetString()));
            return [.. encoded.Select(bytes => CollectionReads.Decode(bytes))];
        }
        catch (Exception failure) when (failure is FormatException or InvalidOperationException or CoreFormatException)
        {
            throw new FormatException("The transaction's reads64 field is not as the .NET client writes it.", failure);
        }
    }

    private static ImmutableArray<T> List<T>(JsonElement root, string name, string what, Func<JsonFields, T> read)
    {
        if (!root.TryGetProperty(name, out var list))
        {
            return [];
        }

        return list.ValueKind == JsonValueKind.Array
            ? JsonFields.ListOf(list, $"In {name}, {what}", read)
            : throw new FormatException($"The transaction's {name} field is not a list: {Form}.");
    }

    private static Compare ReadCompare(JsonFields fields)
    {
        var comparison = Comparisons.Read(fields);
        return new Compare(
            fields.Key(comparison.Key, comparison.Key64),
            (ConditionJson.Read(comparison, fields), comparison.IfFence64) switch
            {
                ({ } condition, null) => condition,
                (null, { Bytes: { Length: EntityFence.Bytes } fence }) => new IfFence(EntityFence.Decode(fence.Span)),
                (null, null) => throw fields.Wrong("has no condition; use ifRevision, ifValue, ifAbsent or ifPresent"),
                (null, _) => throw fields.Wrong($"has an ifFence64 that is not {EntityFence.Bytes} bytes long"),
                _ => throw fields.Wrong("has more than one condition"),
            });
    }
}
