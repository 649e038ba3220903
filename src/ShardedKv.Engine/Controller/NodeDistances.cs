using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>The lasting round trips between nodes, by which leaders are placed.</summary>
/// <remarks>A busy processor only ever adds time. So a shorter round trip counts at once, and a first or longer one
/// only when it has lasted. The distances of an unreachable node are kept, so that its restart moves no other leader.
/// </remarks>
internal sealed class NodeDistances
{
    /// <summary>How long a first or longer round trip has to last.</summary>
    public static readonly TimeSpan ProofTime = TimeSpan.FromSeconds(15);

    private Dictionary<(NodeName, NodeName), Distance> pairs = [];
    private MonotonicTime? lookedAt;

    /// <summary>The longest distance that is known; zero if there is none.</summary>
    public TimeSpan Longest { get; private set; }

    /// <returns>Null if it is not known.</returns>
    public TimeSpan? Between(NodeName one, NodeName other) =>
        pairs.GetValueOrDefault(one.CompareTo(other) < 0 ? (one, other) : (other, one)).Known;

    /// <summary>Called about once a second. Time in which this node stood still proves nothing.</summary>
    /// <param name="nodes">The cluster's nodes. All others are forgotten.</param>
    public void Look(MonotonicTime now, IEnumerable<NodeName> nodes, LinkMap links)
    {
        var passed = Shorter(
            TimeSpan.FromMilliseconds(now.Milliseconds - (lookedAt ?? now).Milliseconds), NodeAbsences.StepMax);
        lookedAt = now;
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

    /// <param name="Claimed">The shortest of the round trips that have not lasted long enough yet.</param>
    private readonly record struct Distance(TimeSpan? Known, TimeSpan? Claimed = null, TimeSpan ClaimedFor = default)
    {
        public Distance After(TimeSpan? measured, TimeSpan passed)
        {
            if (measured is not { } time || time <= Known)
            {
                return new Distance(measured ?? Known);
            }

            var (least, lasted) = (Shorter(time, Claimed), Claimed is null ? TimeSpan.Zero : ClaimedFor + passed);
            return lasted >= ProofTime ? new Distance(least) : new Distance(Known, least, lasted);
        }
    }
}
