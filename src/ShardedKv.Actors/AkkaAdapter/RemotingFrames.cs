using Akka.Actor;

namespace ShardedKv.Actors.AkkaAdapter;

/// <summary>How much a message to another actor system can hold.</summary>
internal static class RemotingFrames
{
    /// <summary>For what Akka.Remote adds: the paths of sender and receiver, above all.</summary>
    private const int Envelope = 4_096;

    private const int FrameBytesMin = 2 * Envelope;

    /// <summary>Bytes that a message may have in the first transport that is enabled; null: the system has none with such a bound.</summary>
    public static long? RoomIn(ActorSystem system)
    {
        var config = system.Settings.Config;
        const string transports = ClassicTransport.EnabledPath;
        var section = config.HasPath(transports) ? config.GetStringList(transports).FirstOrDefault() : null;
        return section is not null && config.HasPath($"{section}.maximum-frame-size") && config.GetByteSize($"{section}.maximum-frame-size") is >= FrameBytesMin and var size
            ? size - Envelope
            : null;
    }

    /// <summary>Whether who serializes now is Akka.Remote, on one of its own actors. The same serializers write an application's journal, where nothing may be left out.</summary>
    public static bool AreWritten => ActorCell.GetCurrentSelfOrNoSender() is { } writer && !writer.IsNobody() && writer.Path.Elements is ["system", "endpointManager", ..];
}
