using System.Text.Json.Serialization;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

[Document("Listing", "One page of a listing.")]
internal sealed class ListingDocument
{
    [Field("The number of keys in this page.", Minimum = 0)]
    [JsonRequired]
    public long Count { get; set; }

    [Field("Pass this as `after64` to get the next page. Absent on the last page.")]
    public Base64Bytes? Next64 { get; set; }

    [Field("The keys; absent with `content=count`.")]
    public IEnumerable<RowDocument>? Rows { get; set; }
}

[Document("Row", "One key of a listing. It has `key` or `key64`, and if values were requested, `value` or `value64`.")]
internal sealed class RowDocument
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The value's revision.", Minimum = 1)]
    [JsonRequired]
    public long Revision { get; set; }

    [Field("The value, if it is UTF-8.")]
    public Utf8Text? Value { get; set; }

    [Field("The value's bytes in base64url.")]
    public Base64Bytes? Value64 { get; set; }

    [Field(null, Form = nameof(ValueForms.LargeBytes))]
    public long? LargeBytes { get; set; }

    [Field("The key's remaining TTL in milliseconds. Absent if the key never expires.", Minimum = 1)]
    public long? ExpiresAfterMs { get; set; }
}
