using System.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Converts the requests <see cref="GetMany"/> and <see cref="PutMany"/> to and from JSON.</summary>
internal static class ManyJson
{
    /// <summary>Room for the keys of the largest <see cref="GetMany"/>, in base64url or partly escaped.</summary>
    public const int KeysTextBytesMax = 2 * GetMany.KeyBytesMax;

    /// <summary>The same for a <see cref="PutMany"/>.</summary>
    public const int PutsTextBytesMax = 2 * PutMany.BytesMax;

    private const string KeysForm = "the keys must be a list such as [\"owner\",\"cart/17\",{\"key64\":\"_w\"}]";
    private const string PutsForm =
        "the puts must be a list such as "
        + "[{\"key\":\"owner\",\"value\":\"dave\"},{\"key\":\"login\",\"value\":\"4711\",\"expiresAfterMs\":600000}]";

    private static readonly DocumentReader<KeyDocument> KeyReader = new(ContractJson.Types.KeyDocument, "a key");
    private static readonly DocumentReader<PutDocument> PutReader = new(ContractJson.Types.PutDocument, "a put");

    /// <exception cref="FormatException">The text is not such a list. The message says which item is wrong.</exception>
    public static GetMany ReadKeys(ReadOnlyMemory<byte> text) =>
        new(JsonFields.ReadList(text, KeysForm, "Element", ReadKey));

    /// <summary>Reads a list of puts, or <see cref="JsonLines"/>.</summary>
    /// <inheritdoc cref="ReadKeys"/>
    public static PutMany ReadPuts(ReadOnlyMemory<byte> text) => new(JsonLines.BeginsWithObject(text)
        ? JsonLines.Read(text, ReadPut)
        : JsonFields.ReadList(text, PutsForm, "Put", ReadPut));

    /// <param name="text">One line of a file that has a put on each line.</param>
    /// <param name="line">The number of that line.</param>
    /// <exception cref="FormatException">The line is not a valid put.</exception>
    public static Put ReadRow(ReadOnlyMemory<byte> text, int line) => JsonFields.ReadOne(text, "Line", line, ReadPut);

    public static byte[] Write(GetMany get) => ContractJson.Write(
        get.Keys.IsDefault ? [] : [.. get.Keys.Select(key => new KeyDocument { Key64 = new(key.Memory) })],
        ContractJson.Types.KeyDocumentArray);

    /// <exception cref="ArgumentException">A put is null, or has an id or a lock token of its own.</exception>
    public static byte[] Write(PutMany put) => ContractJson.Write(
        put.Puts.IsDefault ? [] : [.. put.Puts.Select(DocumentOf)], ContractJson.Types.PutDocumentArray);

    private static PutDocument DocumentOf(Put put)
    {
        if (put is not { Id: null })
        {
            throw new ArgumentException(
                put is null ? "A put is null." : "A put in a PutMany cannot have its own id. Set it on the PutMany.",
                nameof(put));
        }

        if (put.Holding is not null)
        {
            throw new ArgumentException(
                "A put in a PutMany cannot have a lock token. Use a batch or a transaction to fence puts.",
                nameof(put));
        }

        return new PutDocument
        {
            Key64 = new Base64Bytes(put.Key.Memory),
            Value64 = new Base64Bytes(put.Value),
            ExpiresAfterMs = ContractJson.MillisecondsOf(put.ExpiresAfter),
        };
    }

    /// <summary>A listing's row is a valid put. That of a large value is read too: the store refuses it.</summary>
    private static Put ReadPut(JsonFields fields)
    {
        var put = PutReader.Read(fields);
        return new Put(fields.Key(put.Key, put.Key64), fields.Value(put.Value, put.Value64))
        {
            ExpiresAfter = JsonFields.ExpiryOf(put.ExpiresAfterMs),
        };
    }

    private static Key ReadKey(JsonFields fields)
    {
        if (fields.Element.ValueKind == JsonValueKind.String)
        {
            return fields.KeyOf(Encoding.UTF8.GetBytes(fields.Element.GetString()!));
        }

        var key = KeyReader.Read(fields);
        return fields.Key(key.Key, key.Key64);
    }
}
