using System.Text.Json.Serialization;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

[Document("Changes", "The next changes, and a token to resume from.")]
internal sealed class ChangesDocument
{
    [Field("Pass this as `since` in the next request.", Form = nameof(ValueForms.Token))]
    [JsonRequired]
    public string Next { get; set; } = "";

    [Field("The changes, in order within each shard. Empty if nothing changed before the timeout.")]
    [JsonRequired]
    public IEnumerable<ChangeDocument> Changes { get; set; } = [];
}

[Document("Change", "A change of a key.")]
[DocumentExample("""{"kind":"put","key":"cart/17","revision":4,"shard":5,"value":"book"}""")]
internal sealed class ChangeDocument
{
    [Field("What happened to the key.", Words = ["put", "deleted", "expired"])]
    [JsonRequired]
    public string Kind { get; set; } = "";

    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The revision that the change made.", Minimum = 1)]
    [JsonRequired]
    public long Revision { get; set; }

    [Field("The key's shard.", Minimum = 0)]
    [JsonRequired]
    public int Shard { get; set; }

    [Field("The value, if it is UTF-8.")]
    public Utf8Text? Value { get; set; }

    [Field("The value's bytes in base64url.")]
    public Base64Bytes? Value64 { get; set; }

    [Field(null, Form = nameof(ValueForms.LargeBytes))]
    public long? LargeBytes { get; set; }

    [Field(
        "The token that resumes after this change. Only `skv watch --json` prints it.",
        Form = nameof(ValueForms.Token))]
    public string? Next { get; set; }
}
