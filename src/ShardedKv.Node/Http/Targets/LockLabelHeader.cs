using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Http.Targets;

/// <summary>Gives a lock's client the label that operators see.</summary>
internal static class LockLabelHeader
{
    /// <summary>The user's name comes first, so that a client can neither hide it nor claim another.</summary>
    public static KvRequest Apply(KvRequest request, Exchange exchange)
    {
        var given = exchange.RequestHeaders[StoreHeaders.LockLabel].ToString();
        if (request is not AcquireLock acquire)
        {
            return request;
        }

        var label = given.Length > 0 ? Uri.UnescapeDataString(given) : acquire.Label;
        return acquire with { Label = exchange.Caller.Credential is { User: var user } ? $"{user}: {label}" : label };
    }
}
