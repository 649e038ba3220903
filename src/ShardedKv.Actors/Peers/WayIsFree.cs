namespace ShardedKv.Actors.Peers;

/// <summary>To a link: the way to the peer takes more.</summary>
internal sealed class WayIsFree
{
    public static readonly WayIsFree Instance = new();
}
