using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Converts a <see cref="DeleteRange"/> and its result to and from JSON.</summary>
/// <remarks>In a listing an empty bound means none. Here it is an error, because an unset variable in a script would
/// otherwise delete every key.</remarks>
internal static class DeleteRangeJson
{
    /// <summary>Room for three of the longest keys with every character escaped.</summary>
    public const int TextBytesMax = 128 * 1024;

    private const string Form = "a range must be an object such as {\"prefix\":\"cart/\"}";
    private const string Everything = "to delete every key, send {\"all\":true}";

    private static readonly DocumentReader<KeyRangeDocument> Reader =
        new(ContractJson.Types.KeyRangeDocument, "a range");

    /// <exception cref="FormatException">The text is not a valid range. The message says why.</exception>
    public static DeleteRange Read(ReadOnlyMemory<byte> text) => JsonFields.Read(text, Form, static root =>
    {
        var fields = new JsonFields(root, "The range", place: null);
        var document = Reader.Read(fields);
        var prefix = BoundOf(fields, "prefix", document.Prefix, document.Prefix64);
        var range = new KeyRange(
            BoundOf(fields, "from", document.From, document.From64), BoundOf(fields, "to", document.To, document.To64));
        return (HasBound: prefix is not null || range != KeyRange.All, IsAll: document.All == true) switch
        {
            (false, false) => throw fields.Wrong($"has no prefix, from or to; {Everything}"),
            (true, true) => throw fields.Wrong("cannot combine all with prefix, from or to"),
            (false, true) => DeleteRange.All,
            (true, false) => new DeleteRange(prefix is { } start ? range.Intersect(KeyRange.Prefix(start)) : range),
        };
    });

    public static byte[] Write(DeleteRange delete)
    {
        var document = new KeyRangeDocument
        {
            From64 = delete.Range.From is { } from ? new Base64Bytes(from.Memory) : null,
            To64 = delete.Range.To is { } to ? new Base64Bytes(to.Memory) : null,
            All = delete.Range == KeyRange.All ? true : null,
        };
        return ContractJson.Write(document, ContractJson.Types.KeyRangeDocument);
    }

    public static ReadOnlyMemory<byte> Write(RangeDeleted deleted) =>
        ContractJson.Line(new() { Count = deleted.Count }, ContractJson.Types.RangeDeletedDocument);

    /// <returns>Null if the text is not the response to a range delete.</returns>
    public static RangeDeleted? ReadReply(ReadOnlyMemory<byte> text) =>
        ContractJson.TryRead(text, ContractJson.Types.RangeDeletedDocument, done => new RangeDeleted(done.Count));

    /// <returns>Null if the document does not have this bound.</returns>
    private static Key? BoundOf(JsonFields fields, string name, Utf8Text? text, Base64Bytes? base64) =>
        BytesJson.Join(text, base64) switch
        {
            null => null,
            { IsEmpty: true } => throw fields.Wrong($"has an empty {name}; {Everything}"),
            { } bytes => fields.KeyOf(bytes),
        };
}
