using System.Text.Json.Serialization;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

[Document("Operation", "An operation on one key.", IsClosed = true)]
internal sealed class KeyOperationDocument : IConditionFields
{
    [Field("The name of the operation.")]
    [JsonRequired]
    public string Op { get; set; } = "";

    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The value, if it is UTF-8.", Operand = OperandKinds.Value)]
    public Utf8Text? Value { get; set; }

    [Field("The value's bytes in base64url.", Operand = OperandKinds.Value)]
    public Base64Bytes? Value64 { get; set; }

    [Field("The number to add.", Default = 1, Operand = OperandKinds.Number)]
    public long? By { get; set; }

    [Field(
        "The key's TTL in milliseconds. Without it the key never expires.", Minimum = 1, Maximum = 3_155_760_000_000,
        Operand = OperandKinds.Expiry)]
    public long? ExpiresAfterMs { get; set; }

    [Field("The key has this revision.", Operand = OperandKinds.Condition)]
    public long? IfRevision { get; set; }

    [Field("The key has this value.", Operand = OperandKinds.Condition)]
    public Utf8Text? IfValue { get; set; }

    [Field("The key has this value, in base64url.", Operand = OperandKinds.Condition)]
    public Base64Bytes? IfValue64 { get; set; }

    [Field("True: the key is absent. False: it exists.", Operand = OperandKinds.Condition)]
    public bool? IfAbsent { get; set; }

    [Field("True: the key exists. False: it is absent.", Operand = OperandKinds.Condition)]
    public bool? IfPresent { get; set; }
}
