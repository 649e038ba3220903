using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document(
    "KeyRange",
    "The keys to delete: those that match every bound that is given. It needs at least one bound, or `all`.",
    IsClosed = true)]
internal sealed class KeyRangeDocument
{
    [Field("Only keys with this prefix.", LengthMin = 1)]
    public Utf8Text? Prefix { get; set; }

    [Field("`prefix` in base64url.")]
    public Base64Bytes? Prefix64 { get; set; }

    [Field("The start of the key range, inclusive.", LengthMin = 1)]
    public Utf8Text? From { get; set; }

    [Field("`from` in base64url.")]
    public Base64Bytes? From64 { get; set; }

    [Field("The end of the key range, exclusive.", LengthMin = 1)]
    public Utf8Text? To { get; set; }

    [Field("`to` in base64url.")]
    public Base64Bytes? To64 { get; set; }

    [Field("True deletes every key in the store. It cannot be combined with a bound.", Default = false)]
    public bool? All { get; set; }
}

[Document("RangeDeleted", "The result of a range delete.")]
internal sealed class RangeDeletedDocument
{
    [Field("The number of keys that were deleted.", Minimum = 0)]
    [JsonRequired]
    public long Count { get; set; }
}
