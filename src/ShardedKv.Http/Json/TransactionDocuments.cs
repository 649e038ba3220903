using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("Transaction", "Up to 1,000 comparisons and operations; a list that is left out is empty.", IsClosed = true)]
internal sealed class TransactionDocument
{
    [Field("The comparisons.")]
    public ComparisonDocument[]? If { get; set; }

    [Field("The operations to run if all conditions hold.")]
    public KeyOperationDocument[]? Then { get; set; }

    [Field("The operations to run otherwise.")]
    public KeyOperationDocument[]? Else { get; set; }

    [Field("What the transaction has read of each collection. Only the .NET client sends it.")]
    public Base64Bytes[]? Reads64 { get; set; }
}

[Document("Comparison", "A key and one condition.", IsClosed = true)]
internal sealed class ComparisonDocument : IConditionFields
{
    [Field("The key, if it is UTF-8.")]
    public Utf8Text? Key { get; set; }

    [Field("The key's bytes in base64url.")]
    public Base64Bytes? Key64 { get; set; }

    [Field("The key has this revision.")]
    public long? IfRevision { get; set; }

    [Field("The key has this value.")]
    public Utf8Text? IfValue { get; set; }

    [Field("The key has this value, in base64url.")]
    public Base64Bytes? IfValue64 { get; set; }

    [Field("True: the key is absent. False: it exists.")]
    public bool? IfAbsent { get; set; }

    [Field("True: the key exists. False: it is absent.")]
    public bool? IfPresent { get; set; }

    [Field("The key is the head of an entity that admits this fence. Only the Akka.Persistence plugin sends it.")]
    public Base64Bytes? IfFence64 { get; set; }
}

[Document("TransactionAnswer", "The result of a transaction.")]
internal sealed class TransactionAnswerDocument
{
    [Field("True if all conditions held and `then` was run.")]
    [JsonRequired]
    public bool Held { get; set; }

    [Field("The first key whose condition failed, if it is UTF-8.")]
    public Utf8Text? Conflict { get; set; }

    [Field("`conflict` in base64url.")]
    public Base64Bytes? Conflict64 { get; set; }

    [Field(null)]
    [JsonRequired]
    public ReplyList Replies { get; set; } = new(default);
}
