using System.Text;
using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Http;

/// <summary>Many keys as a JSON list, <c>["owner",{"key64":"_w"}]</c>, and many puts, <c>[{"key":"owner","value":"dave"}]</c>.</summary>
internal static class ManyJson
{
    /// <summary>Room for as many bytes as a <see cref="GetMany"/> takes, in base64url or with some of them escaped.</summary>
    public const int KeysTextBytesMax = 2 * GetMany.KeyBytesMax;

    /// <summary>The same for a <see cref="PutMany"/>.</summary>
    public const int PutsTextBytesMax = 2 * PutMany.BytesMax;

    private const string KeysForm = "the keys must be a list such as [\"owner\",\"cart/17\",{\"key64\":\"_w\"}]";
    private const string PutsForm =
        "the puts must be a list such as "
        + "[{\"key\":\"owner\",\"value\":\"dave\"},{\"key\":\"login\",\"value\":\"4711\",\"expiresAfterMs\":600000}]";

    private static readonly string[] KeyFields = ["key", "key64"];
    private static readonly string[] PutFields = [.. KeyFields, "value", "value64", "expiresAfterMs"];

    /// <param name="text">UTF-8.</param>
    /// <exception cref="FormatException">The text is no list of keys; says what is wrong with which.</exception>
    public static GetMany ReadKeys(ReadOnlyMemory<byte> text) => new(JsonFields.ReadList(text, KeysForm, "Element", ReadKey));

    /// <inheritdoc cref="ReadKeys"/>
    public static PutMany ReadPuts(ReadOnlyMemory<byte> text) => new(JsonFields.ReadList(text, PutsForm, "Put", ReadPut));

    /// <param name="text">One put, of a file that has each on a line of its own.</param>
    /// <param name="line">Its number.</param>
    /// <exception cref="FormatException">It is none.</exception>
    public static Put ReadRow(ReadOnlyMemory<byte> text, int line) => JsonFields.ReadOne(text, "Line", line, ReadPut);

    /// <summary>A row of a listing is one, too: its revision says nothing here. That of a large value is read too, so that the store can refuse it and say why.</summary>
    private static Put ReadPut(JsonFields fields)
    {
        fields.MustBeObject();
        fields.MustHaveOnly("a put", PutFields, "revision", "largeBytes");
        return new Put(fields.Key(), fields.Value()) { ExpiresAfter = fields.ExpiresAfter() };
    }

    private static Key ReadKey(JsonFields fields)
    {
        if (fields.Element.ValueKind == JsonValueKind.String)
        {
            return fields.KeyOf(Encoding.UTF8.GetBytes(fields.Element.GetString()!));
        }

        fields.MustBeObject();
        fields.MustHaveOnly("a key", KeyFields);
        return fields.Key();
    }
}
