namespace ShardedKv.Actors.Links;

/// <summary>A peer has sent what no peer of this version sends.</summary>
internal sealed class PeerProtocolException(string message) : Exception(message);
