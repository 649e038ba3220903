using System.Text.Json.Serialization;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

[Document("Reply", "The result for one key.")]
internal sealed class ReplyDocument
{
    [Field("The value's revision.", Minimum = 1)]
    [JsonRequired]
    public long Revision { get; set; }

    [Field(
        "What was read, the sum of an `increment`, or the previous value if the operation returns it. It is given "
        + "here if it is UTF-8.")]
    public Utf8Text? Value { get; set; }

    [Field("`value` in base64url.")]
    public Base64Bytes? Value64 { get; set; }

    [Field(null, Form = nameof(ValueForms.LargeBytes))]
    public long? LargeBytes { get; set; }

    [Field(
        "The key's remaining TTL in milliseconds. Absent if the key never expires, and in replies to writes.",
        Minimum = 0)]
    public long? ExpiresInMs { get; set; }
}
