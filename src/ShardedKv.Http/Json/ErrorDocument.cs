using System.Text.Json.Serialization;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

[Document("Problem", "An error (RFC 9457).")]
[DocumentExample(
    """{"type":"urn:sharded-kv:problem:not-found","title":"Not found","status":404,"detail":"The key is absent."}""")]
internal sealed class ErrorDocument
{
    [Field("The kind of problem, as a stable identifier for programs.", Form = nameof(ValueForms.ProblemUri))]
    [JsonRequired]
    public string Type { get; set; } = "";

    [Field("A short, human-readable summary of the problem.")]
    [JsonRequired]
    public string Title { get; set; } = "";

    [Field("The HTTP status. For an item of a list, the status that it would get as a single request.")]
    public int Status { get; set; }

    [Field("What was wrong, and what to do.")]
    [JsonRequired]
    public string Detail { get; set; } = "";

    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field(
        "The current revision, if a condition failed and the key exists. With `unconfirmed`, that of the value which "
        + "the plan is about, or 0. Pass it as `revision` together with `confirm`.")]
    public long? Revision { get; set; }

    [Field("The current value, up to 4 KiB, if the condition of a write failed.")]
    public Base64Bytes? Value64 { get; set; }

    [Field("The number of keys that a range delete had deleted before it was refused.", Minimum = 1)]
    public long? Count { get; set; }

    [Field("True if this node refuses all writes. Send the write to another node instead of retrying it here.")]
    public bool? NodeRefusesWrites { get; set; }

    [Field("With `unconfirmed`, the restore point that the plan is about. Pass it as `at` together with `confirm`.")]
    public string? At { get; set; }
}
