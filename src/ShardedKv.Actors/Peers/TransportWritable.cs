namespace ShardedKv.Actors.Peers;

/// <summary>Tells a link that its connection accepts data again.</summary>
internal sealed class TransportWritable
{
    public static readonly TransportWritable Instance = new();
}
