using Akka.Event;

namespace ShardedKv.Actors.Peers;

/// <summary>Tells a link that the peer's bytes keep arriving, although they may not make a whole frame yet.</summary>
internal sealed class BytesArrived : IDeadLetterSuppression
{
    public static readonly BytesArrived Instance = new();
}
