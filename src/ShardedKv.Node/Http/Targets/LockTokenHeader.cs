using Microsoft.Extensions.Primitives;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Http.Targets;

/// <summary>The header <c>Lock-Token</c>: the request is done only for the lock's holder.</summary>
internal static class LockTokenHeader
{
    /// <param name="holding">Null when the request has none.</param>
    /// <returns>Null when the request is good.</returns>
    public static Rejected? Read(StringValues header, out LockToken? holding)
    {
        holding = header.Count == 1 && LockToken.TryParse(header.ToString(), out var token) ? token : null;
        return header.Count == 0 || holding is not null
            ? null
            : new Rejected(
                RejectReason.Malformed,
                "Lock-Token must be a single token as returned when the lock was acquired, "
                + "such as Lock-Token: 17@backup.");
    }
}
