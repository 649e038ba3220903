using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>A batch as HTTP has it, and its replies; and the parts of it that a transaction has, too.</summary>
internal static class BatchExchange
{
    /// <exception cref="ArgumentException">An operation that no batch takes.</exception>
    public static byte[] Write(Batch batch)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            Write(json, batch.Operations);
        }

        return text.WrittenSpan.ToArray();
    }

    /// <inheritdoc cref="Write(Batch)"/>
    public static void Write(Utf8JsonWriter json, ImmutableArray<KvRequest> operations)
    {
        json.WriteStartArray();
        foreach (var operation in operations.IsDefault ? [] : operations)
        {
            json.WriteStartObject();
            Write(json, operation);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>Null writes nothing.</summary>
    public static void Write(Utf8JsonWriter json, Condition? condition)
    {
        switch (condition)
        {
            case IfRevision at:
                json.WriteNumber("ifRevision", at.Revision.Value);
                break;
            case IfValue expected:
                json.WriteString("ifValue64", Base64Url.EncodeToString(expected.Value.Span));
                break;
            case IfAbsent:
                json.WriteBoolean("ifAbsent", true);
                break;
            case IfPresent:
                json.WriteBoolean("ifPresent", true);
                break;
        }
    }

    /// <param name="refused">Makes a reply of a problem.</param>
    /// <returns>Null: the text is no list of replies to this batch.</returns>
    public static BatchDone? Read(Batch batch, ReadOnlyMemory<byte> text, Func<KvRequest, ProblemDocument, KvReply> refused) =>
        Read(batch.Operations, text, refused) is { } replies ? new BatchDone(replies) : null;

    /// <inheritdoc cref="Read(Batch, ReadOnlyMemory{byte}, Func{KvRequest, ProblemDocument, KvReply})"/>
    public static ImmutableArray<KvReply>? Read(IReadOnlyList<KvRequest> operations, ReadOnlyMemory<byte> text, Func<KvRequest, ProblemDocument, KvReply> refused)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return Read(operations, document.RootElement, refused);
        }
        catch (Exception failure) when (IsForeign(failure))
        {
            return null;
        }
    }

    /// <returns>Null: as many replies are not there.</returns>
    /// <exception cref="Exception">One that <see cref="IsForeign"/>: this is no list of replies.</exception>
    public static ImmutableArray<KvReply>? Read(IReadOnlyList<KvRequest> operations, JsonElement list, Func<KvRequest, ProblemDocument, KvReply> refused)
    {
        var replies = list.EnumerateArray().ToArray();
        return replies.Length == operations.Count
            ? [.. operations.Zip(replies, (operation, reply) => Read(operation, reply, refused))]
            : null;
    }

    /// <summary>What reading JSON throws that is not what a node writes.</summary>
    public static bool IsForeign(Exception failure) => failure is JsonException or KeyNotFoundException or InvalidOperationException or FormatException;

    private static KvReply Read(KvRequest operation, JsonElement reply, Func<KvRequest, ProblemDocument, KvReply> refused)
    {
        if (reply.TryGetProperty("status", out var status))
        {
            return refused(operation, ProblemDocument.Read(status.GetInt32(), Encoding.UTF8.GetBytes(reply.GetRawText())));
        }

        var revision = new Revision(reply.GetProperty("revision").GetInt64());
        var value = reply.TryGetProperty("value64", out var bytes) ? Base64Url.DecodeFromChars(bytes.GetString())
            : reply.TryGetProperty("value", out var words) ? Encoding.UTF8.GetBytes(words.GetString()!)
            : [];
        TimeSpan? left = reply.TryGetProperty("expiresInMs", out var time)
            ? TimeSpan.FromMilliseconds(time.GetInt64())
            : null;
        return KeyOperations.ReplyOf(operation.Type, revision, value, left)
            ?? throw new FormatException($"The reply does not fit the operation '{operation.Type.Name}'.");
    }

    private static void Write(Utf8JsonWriter json, KvRequest operation)
    {
        if (operation is KvWrite { Id: not null })
        {
            throw new ArgumentException(
                "An operation cannot have its own id. Set the id on the batch or transaction.", nameof(operation));
        }

        if (operation is not { Type: { IsOperation: true } type, Operands: var operands })
        {
            throw new ArgumentException(
                $"{operation?.GetType().Name ?? "null"} is not allowed in a batch or transaction.", nameof(operation));
        }

        if (operation.Holding is not null)
        {
            throw new ArgumentException(
                "An operation cannot have its own lock token. Set it on the batch or transaction.", nameof(operation));
        }

        json.WriteString("op", KeyOperations.NameOf(type));
        json.WriteString("key64", Base64Url.EncodeToString(operation.Key.Span));
        if (type.Has(OperandKinds.Value))
        {
            json.WriteString("value64", Base64Url.EncodeToString(operands.Value.Span));
        }

        if (type.Has(OperandKinds.Number))
        {
            json.WriteNumber("by", operands.Number);
        }

        if (operands.ExpiresAfter is { } after)
        {
            json.WriteNumber("expiresAfterMs", (long)Math.Ceiling(after.TotalMilliseconds));
        }

        Write(json, operands.Condition);
    }
}
