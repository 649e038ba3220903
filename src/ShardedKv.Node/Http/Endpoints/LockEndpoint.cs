using ShardedKv.Node.Http.Targets;

namespace ShardedKv.Node.Http.Endpoints;

/// <summary><c>POST /v1/lock</c>: gets, renews and releases locks; 200 whether the lock is held or not.</summary>
internal sealed class LockEndpoint(KvEndpoint keys)
{
    private static readonly JsonForm Form = new(
        "lock request", "malformed-lock", LockJson.TextBytesMax,
        static (text, _) => LockJson.Read(text), static (reply, _) => LockJson.Write(reply));

    public Task HandleAsync(Exchange exchange, RequestTarget target) => Form.HandleAsync(exchange, target, keys);
}
