namespace ShardedKv.Actors.Peers;

/// <summary>Tells a link that its connection accepts data again.</summary>
internal sealed class WayIsFree
{
    public static readonly WayIsFree Instance = new();
}
