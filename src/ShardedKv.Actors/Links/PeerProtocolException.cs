namespace ShardedKv.Actors.Peers;

/// <summary>A peer has sent what no peer of this version sends.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerProtocolException(string message) : Exception(message);
