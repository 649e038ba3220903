using System.Text.Json.Serialization;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Http.Json;

/// <summary>Converts a <see cref="Lookup"/> and its reply to and from JSON. Their content stays encoded.</summary>
internal static class LookupJson
{
    /// <summary>Room for the largest lookup in base64url.</summary>
    public const int TextBytesMax = 2 * Lookup.BoundBytesMax;

    private const string Form = "a lookup must be an object with content64";

    private static readonly DocumentReader<LookupDocument> Reader = new(ContractJson.Types.LookupDocument, "a lookup");

    /// <exception cref="FormatException">The text is not a valid lookup. The message says why.</exception>
    public static Lookup Read(ReadOnlyMemory<byte> text, ReadTier tier) => JsonFields.Read(text, Form, root =>
    {
        var fields = new JsonFields(root, "The lookup", place: null);
        try
        {
            return LookupCodec.Decode(
                (Reader.Read(fields).Content64 ?? throw fields.Wrong("has no content64")).Bytes, tier);
        }
        catch (CoreFormatException malformed)
        {
            throw fields.Wrong($"is malformed: {malformed.Message}");
        }
    });

    public static byte[] Write(Lookup lookup) =>
        ContractJson.Write(
            new() { Content64 = new(LookupCodec.Encode(lookup).Written) }, ContractJson.Types.LookupDocument);

    public static ReadOnlyMemory<byte> Write(LookedUp reply) =>
        ContractJson.Line(new() { Content64 = new(LookupCodec.Encode(reply)) }, ContractJson.Types.LookupDocument);

    /// <returns>Null if the text is not the response to a lookup.</returns>
    public static LookedUp? ReadReply(ReadOnlyMemory<byte> text)
    {
        try
        {
            return ContractJson.TryRead<LookupDocument, LookedUp>(
                text, ContractJson.Types.LookupDocument,
                answer => answer.Content64 is { } content ? LookupCodec.DecodeReply(content.Bytes) : null);
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }
}

[Document("Lookup", "A lookup of the .NET client in a collection, or its reply.")]
internal sealed class LookupDocument
{
    [Field("The message in the client's format, in base64url.")]
    [JsonRequired]
    public Base64Bytes? Content64 { get; set; }
}
