using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Formats;

/// <summary>A shard's reply to a router when a write must follow an earlier one that the shard has not decided yet.
/// Nothing was done, and the router sends the write again.</summary>
internal sealed record OutOfOrder : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}
