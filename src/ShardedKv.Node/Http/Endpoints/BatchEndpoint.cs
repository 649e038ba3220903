using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary><c>POST /v1/batch</c>: operations on keys of one shard, done together; 200 with a reply for each.</summary>
internal sealed class BatchEndpoint(KvEndpoint keys)
{
    private static readonly JsonForm Form = new(
        "batch",
        "malformed-batch",
        BatchJson.TextBytesMax,
        static (text, headers) => BatchJson.Read(text) with { Id = headers.Id, Number = headers.Number },
        static (reply, _) => reply is BatchDone done ? BatchJson.Write(done) : default(ReadOnlyMemory<byte>?));

    public Task HandleAsync(Exchange exchange, RequestTarget target) => Form.HandleAsync(exchange, target, keys);
}
