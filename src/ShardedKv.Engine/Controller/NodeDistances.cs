using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Tracks stable round-trip times between nodes, which decide where leaders are placed.</summary>
/// <remarks>A busy processor only ever adds time. So a shorter round trip counts at once, and a first or longer one
/// only when it has persisted. The distances of an unreachable node are kept, so that its restart moves no other
/// leader.</remarks>
internal sealed class NodeDistances
{
    /// <summary>How long a first or longer round trip has to persist before it counts.</summary>
    public static readonly TimeSpan StableTime = TimeSpan.FromSeconds(15);

    private Dictionary<(NodeName, NodeName), Distance> pairs = [];
    private MonotonicTime? updatedAt;

    /// <summary>The longest distance that is known; zero if there is none.</summary>
    public TimeSpan Longest { get; private set; }

    /// <summary>Returns the round trip between two nodes, or null if it is not known.</summary>
    public TimeSpan? Between(NodeName one, NodeName other) =>
        pairs.GetValueOrDefault(one.CompareTo(other) < 0 ? (one, other) : (other, one)).Known;

    /// <summary>Returns a copy that later updates do not change.</summary>
    public NodeDistances Snapshot() => new() { pairs = pairs, Longest = Longest };

    /// <summary>Updates the distances from the measured links. Call it about once a second. Time in which this node was
    /// paused does not count.</summary>
    /// <param name="nodes">The cluster's nodes. All others are forgotten.</param>
    public void Update(MonotonicTime now, IEnumerable<NodeName> nodes, LinkMap links)
    {
        var passed = Shorter(
            TimeSpan.FromMilliseconds(now.Milliseconds - (updatedAt ?? now).Milliseconds), NodeAbsences.StepMax);
        updatedAt = now;
        NodeName[] sorted = [.. nodes.Order()];
        var next = new Dictionary<(NodeName, NodeName), Distance>(pairs.Count);
        foreach (var (place, one) in sorted.Index())
        {
            foreach (var other in sorted.AsSpan(place + 1))
            {
                var (there, back) = (links.Between(one, other)?.RoundTrip, links.Between(other, one)?.RoundTrip);
                var measured = there is { } time ? Shorter(time, back) : back;
                next[(one, other)] = pairs.GetValueOrDefault((one, other)).After(measured, passed);
            }
        }

        pairs = next;
        Longest = pairs.Values.Max(distance => distance.Known) ?? TimeSpan.Zero;
    }

    private static TimeSpan Shorter(TimeSpan time, TimeSpan? other) => other < time ? other.Value : time;

    /// <summary>Holds the accepted round trip between two nodes, and a candidate to replace it.</summary>
    /// <param name="Candidate">The shortest of the round trips that have not persisted for long enough yet.</param>
    private readonly record struct Distance(
        TimeSpan? Known, TimeSpan? Candidate = null, TimeSpan CandidateFor = default)
    {
        public Distance After(TimeSpan? measured, TimeSpan passed)
        {
            if (measured is not { } time || time <= Known)
            {
                return new Distance(measured ?? Known);
            }

            var (least, lasted) = (Shorter(time, Candidate), Candidate is null ? TimeSpan.Zero : CandidateFor + passed);
            return lasted >= StableTime ? new Distance(least) : new Distance(Known, least, lasted);
        }
    }
}
