namespace ShardedKv.Actors.Peers;

/// <summary>Tells a link that its missing peer was found, perhaps at a new address.</summary>
/// <param name="PeerRoot">The new value of <see cref="PeerLinkOptions.PeerRoot"/>.</param>
/// <param name="Reconnect">The new value of <see cref="PeerLinkOptions.Reconnect"/>.</param>
internal sealed record PeerLocated(string PeerRoot, Action Reconnect)
{
    public string? Address { get; init; }
}
