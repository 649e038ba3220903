using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary><c>POST /v1/transaction</c>: comparisons and operations on keys of all shards, done as one; 200 whichever of its lists was done.</summary>
internal sealed class TransactionEndpoint(KvEndpoint keys)
{
    private static readonly JsonForm Form = new(
        "transaction",
        "malformed-transaction",
        TransactionJson.TextBytesMax,
        static (text, headers) => TransactionJson.Read(text) with { Id = headers.Id, Number = headers.Number },
        static (reply, _) => reply is TransactionDone done ? TransactionJson.Write(done) : default(ReadOnlyMemory<byte>?));

    public Task HandleAsync(Exchange exchange, RequestTarget target) => Form.HandleAsync(exchange, target, keys);
}
