namespace ShardedKv.Actors.Peers;

/// <summary>To a link: its missing peer was found, perhaps at a new address.</summary>
/// <param name="PeerRoot">As in <see cref="PeerLinkOptions"/>.</param>
/// <param name="Reconnect">As in <see cref="PeerLinkOptions"/>.</param>
internal sealed record PeerIsAt(string PeerRoot, Action Reconnect)
{
    public string? Address { get; init; }
}
