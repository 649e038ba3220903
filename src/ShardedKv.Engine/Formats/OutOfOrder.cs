using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Formats;

/// <summary>From a shard to a router: the write must follow an earlier one that the shard has not decided yet. Nothing
/// was done, and the router sends it again.</summary>
internal sealed record OutOfOrder : KvReply
{
    public override bool MaySendAgain => true;

    internal override ReplyOutcome Outcome => ReplyOutcome.Unavailable;
}
