using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.RangeDeletes;

/// <summary>Carries one step of a <see cref="DeleteRange"/> to one shard. The reply is
/// <see cref="KeysDeleted"/>.</summary>
/// <remarks>
/// It names its keys instead of a range, so that the log itself says what an entry changes. Hand-off and the locks of
/// transactions rely on that.
/// </remarks>
/// <param name="Key">Any key of the shard. It only routes the step, and is not deleted.</param>
/// <param name="Keys">The keys to delete, in ascending order. The list may be empty.</param>
/// <param name="Next">The shard's next step begins after this key; null if this is its last.</param>
internal sealed record DeleteKeys(Key Key, ImmutableArray<Key> Keys, Key? Next) : KvWrite(Key)
{
    /// <summary>The digest of the whole request. A retry lists other keys, but is the same step.</summary>
    public Guid? RangeDigest { get; init; }

    internal override RequestType Type => RequestTypes.DeleteKeys;

    internal override Guid? RetryDigest => RangeDigest;

    internal override IEnumerable<Touch> OwnFootprint => Keys.Select(key => Touch.OfKey(key, Access.Write));
}

/// <summary>Reports how many keys a shard deleted for a <see cref="DeleteKeys"/> step.</summary>
/// <param name="Next">The shard's next step begins after this key; null if the shard has finished.</param>
internal sealed record KeysDeleted(long Count, Key? Next) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
