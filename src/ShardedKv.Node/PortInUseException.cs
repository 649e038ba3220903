using System.Net;

namespace ShardedKv.Node;

/// <summary>Something else listens where this node was told to.</summary>
internal sealed class PortInUseException(string use, IPEndPoint endPoint, Exception? inner = null)
    : Exception(
        $"Port {endPoint.Port} of {endPoint.Address}, needed for {use}, is in use. "
        + "Stop the process that listens on it, or choose another port.",
        inner)
{
    public IPEndPoint EndPoint { get; } = endPoint;
}
