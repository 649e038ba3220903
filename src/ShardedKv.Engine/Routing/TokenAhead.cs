using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Scans;

namespace ShardedKv.Engine.Routing;

/// <summary>Recognizes a session token that names a revision which its shard has never reached.</summary>
/// <remarks>
/// Such a token was given out before the nodes' disks were replaced by older copies, which keep the cluster's ID. A
/// replica that lags looks the same, so only a linearizable read that began after the token arrived can tell.
/// </remarks>
internal static class TokenAhead
{
    private static readonly Key Any = Key.FromText("a");

    /// <summary>Returns a linearizable scan of an empty range. The mark of its reply has the shard's
    /// revision.</summary>
    public static ScanShard RevisionProbe(ShardAssignment shard) =>
        new(new Scan(new KeyRange(Any, Any)) { Limit = 1 }, shard.Range, BytesMax: 1);

    /// <summary>Checks the token of a session read against the reply to <see cref="RevisionProbe"/>.</summary>
    /// <remarks>A read that finds a key expired is given the shard's next revision, which removes the key, so a token
    /// can be one ahead for a moment.</remarks>
    /// <returns>Null if the token may be valid.</returns>
    public static Rejected? OfRead(SessionToken token, ShardId shard, KvReply reply)
    {
        var newest = reply.Mark?.Revision ?? default;
        return reply is Scanned && token.Of(shard) > newest.Next() ? Refusal(token, shard, newest) : null;
    }

    public static Rejected Refusal(SessionToken token, ShardId shard, Revision newest) => new(
        RejectReason.OtherCluster,
        $"the token names revision {token.Of(shard).Value} of shard {shard.Value}, which has only reached revision "
        + $"{newest.Value}; the token belongs to other data, or the cluster's data was replaced by an older copy. "
        + "Start again without the token, and read the keys again");
}
