using System.Collections.Immutable;
using ShardedKv.Engine.Network;
using ShardedKv.Simulation.Network;

namespace ShardedKv.Simulation.Links;

/// <summary>What travels between the two ends of a link.</summary>
/// <param name="Sender">The process at the end that has sent it.</param>
internal abstract record LinkItem(LinkHost Sender)
{
    /// <summary>The hosts from the sender to the receiver; empty if the item goes directly.</summary>
    public ImmutableArray<int> Path { get; init; } = [];

    /// <param name="IsChosen">The sender has just changed to the route that this takes.</param>
    public sealed record Hello(LinkHost Sender, bool IsChosen) : LinkItem(Sender);

    /// <param name="Report">The sender's map, of which only its own links and detours are read; null if there is no
    /// news.</param>
    public sealed record Probe(LinkHost Sender, long Stamp, LinkMap? Report) : LinkItem(Sender);

    public sealed record Echo(LinkHost Sender, long Stamp, long ReportHeld) : LinkItem(Sender);

    public sealed record Traffic(LinkHost Sender, int Endpoint, Packet Packet) : LinkItem(Sender);
}
