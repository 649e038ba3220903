namespace ShardedKv.Http.Json;

[Document("KeyOfBytes", "A key, given as either `key` or `key64`.", IsClosed = true)]
internal sealed class KeyDocument
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }
}

[Document("Put", "A key and its value, each as text or in base64url.", IsClosed = true)]
internal sealed class PutDocument
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The value, if it is UTF-8.")]
    public Utf8Text? Value { get; set; }

    [Field("The value's bytes in base64url.")]
    public Base64Bytes? Value64 { get; set; }

    [Field(
        "The key's TTL in milliseconds. Without it the key never expires.", Minimum = 1, Maximum = 3_155_760_000_000)]
    public long? ExpiresAfterMs { get; set; }

    [Field("Ignored, so that the rows of a listing are valid input.", IsIgnored = true)]
    public long? Revision { get; set; }

    [Field(
        "Ignored. A listing's row with this field is refused, because it has only a placeholder for its value.",
        IsIgnored = true)]
    public long? LargeBytes { get; set; }
}
