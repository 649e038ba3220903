using System.Buffers;

namespace ShardedKv.Node.Framing;

/// <summary>Follows the requests in a connection's input before Kestrel parses them.</summary>
internal interface IFraming
{
    /// <summary>How much of the current request's head has been passed.</summary>
    long HeadBytes { get; }

    /// <param name="walked">How many of the bytes an earlier call has passed already.</param>
    /// <returns>How many of them have been passed now.</returns>
    long Walk(in ReadOnlySequence<byte> buffer, long walked);

    /// <summary>Kestrel has consumed bytes that were not passed, so the position is lost.</summary>
    void GiveUp();
}
