using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client;

/// <summary>A transaction as HTTP has it, and its answer.</summary>
internal static class TransactionExchange
{
    /// <exception cref="ArgumentException">An operation that no transaction takes.</exception>
    public static byte[] Write(Transaction transaction)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteStartArray("if");
            foreach (var (key, condition) in transaction.If.IsDefault ? [] : transaction.If)
            {
                json.WriteStartObject();
                json.WriteString("key64", Base64Url.EncodeToString(key.Span));
                BatchExchange.Write(json, condition ?? throw new ArgumentException($"the comparison of {key} has no condition", nameof(transaction)));
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WritePropertyName("then");
            BatchExchange.Write(json, transaction.Then);
            json.WritePropertyName("else");
            BatchExchange.Write(json, transaction.Else);
            json.WriteEndObject();
        }

        return text.WrittenSpan.ToArray();
    }

    /// <param name="refused">Makes a reply of a problem.</param>
    /// <returns>Null: the text is no answer to this transaction.</returns>
    public static TransactionDone? Read(Transaction transaction, ReadOnlyMemory<byte> text, Func<KvRequest, ProblemDocument, KvReply> refused)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            var root = document.RootElement;
            Key? conflict = root.GetProperty("held").GetBoolean()
                ? null
                : ReadKey(root, "conflict")
                    ?? throw new FormatException("The response does not name the key whose comparison failed.");
            var operations = conflict is null ? transaction.Then : transaction.Else;
            return BatchExchange.Read(operations.IsDefault ? [] : operations, root.GetProperty("replies"), refused) is { } replies ? new TransactionDone(conflict, replies) : null;
        }
        catch (Exception failure) when (BatchExchange.IsForeign(failure))
        {
            return null;
        }
    }

    /// <param name="name">Of the text; with 64 at its end, that of the bytes in base64url.</param>
    /// <returns>Null: there is none.</returns>
    /// <exception cref="FormatException">It is no key.</exception>
    public static Key? ReadKey(JsonElement element, string name)
    {
        var bytes = element.TryGetProperty(name, out var text) ? Encoding.UTF8.GetBytes(text.GetString() ?? "")
            : element.TryGetProperty(name + "64", out var encoded) ? Base64Url.DecodeFromChars(encoded.GetString())
            : null;
        return bytes is null ? null
            : Key.TryOf(bytes, out var key) ? key
            : throw new FormatException("A key in the response is empty or too long.");
    }
}
