namespace ShardedKv.Core.Requests;

/// <summary>Makes the <see cref="Unavailable"/> replies that have an <see cref="UnavailableCause"/>.</summary>
internal static class UnavailableReplies
{
    /// <summary>Released nodes send this text and released clients recognize it, so it must not be reworded.</summary>
    private const string SilenceReason =
        "this node does not hear the leader of a watched shard; ask again with the same token, at another node if "
        + "there is one";

    public static Unavailable WatchedShardSilent { get; } =
        new(SilenceReason) { Cause = UnavailableCause.WatchedShardSilent };

    /// <summary>Decodes a reply from another process. Both the format between nodes and HTTP carry only the text.
    /// </summary>
    public static Unavailable Received(string reason) => reason == SilenceReason ? WatchedShardSilent : new(reason);
}
