using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary><c>POST /v1/get-many</c> and <c>POST /v1/put-many</c>: keys of all shards; 200 with a reply for each, also when some have failed.</summary>
internal sealed class ManyEndpoint(KvEndpoint keys)
{
    private static readonly JsonForm Gets = Form(ManyJson.KeysTextBytesMax, static (text, headers) => ManyJson.ReadKeys(text) with { Tier = headers.Tier });

    private static readonly JsonForm Puts = Form(ManyJson.PutsTextBytesMax, static (text, headers) => ManyJson.ReadPuts(text) with { Id = headers.Id, Number = headers.Number });

    public Task HandleAsync(Exchange exchange, RequestTarget target) => (target.Resource == Resource.GetMany ? Gets : Puts).HandleAsync(exchange, target, keys);

    private static JsonForm Form(int textBytesMax, Func<ReadOnlyMemory<byte>, WriteHeaders, KvRequest> read) => new(
        "request",
        "malformed-batch",
        textBytesMax,
        read,
        static (reply, headers) => reply is ManyAnswered many ? RepliesJson.Write(many.Replies, headers.Id is not null) : default(ReadOnlyMemory<byte>?));
}
