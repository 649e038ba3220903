using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Converts the requests for entities and their replies to and from JSON. Their content stays encoded.
/// </summary>
internal static class EntityJson
{
    public const string WriteWord = "write";
    public const string RecoverWord = "recover";

    /// <summary>Room for the largest request in base64url.</summary>
    public const int TextBytesMax = 2 * WriteEntities.BytesMax;

    private const string Form = "a request must be an object with op, key64 and content64";

    private static readonly DocumentReader<EntityCallDocument> Reader =
        new(ContractJson.Types.EntityCallDocument, "a request for entities");

    /// <exception cref="FormatException">The text is not a valid request. The message says why.</exception>
    public static KvRequest Read(ReadOnlyMemory<byte> text) => JsonFields.Read<KvRequest>(text, Form, static root =>
    {
        var fields = new JsonFields(root, "The request", place: null);
        var document = Reader.Read(fields);
        var key = fields.KeyOf((document.Key64 ?? throw fields.Wrong("has no key64")).Bytes);
        var content = (document.Content64 ?? throw fields.Wrong("has no content64")).Bytes;
        return fields.Text("op") switch
        {
            WriteWord => new WriteEntities(key, content),
            RecoverWord => new RecoverEntity(key, content),
            _ => throw fields.Wrong($"needs the op '{WriteWord}' or '{RecoverWord}'"),
        };
    });

    public static byte[] Write(KvRequest request) => ContractJson.Write(
        new EntityCallDocument
        {
            Op = request.IsWrite ? WriteWord : RecoverWord,
            Key64 = new Base64Bytes(request.Key.Memory),
            Content64 = new Base64Bytes(request.Operands.Value),
        },
        ContractJson.Types.EntityCallDocument);

    public static ReadOnlyMemory<byte> Write(EntityAnswer answer) => ContractJson.Line(
        new() { Content64 = new Base64Bytes(answer.Encoded) }, ContractJson.Types.EntityAnswerDocument);

    /// <returns>Null if the text is not the response to such a request.</returns>
    public static EntityAnswer? ReadReply(KvRequest request, ReadOnlyMemory<byte> text) =>
        ContractJson.TryRead<EntityAnswerDocument, EntityAnswer>(
            text,
            ContractJson.Types.EntityAnswerDocument,
            answer => request.IsWrite
                ? new EntitiesWritten(answer.Content64.Bytes)
                : new EntityRecovered(answer.Content64.Bytes));
}
