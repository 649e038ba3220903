using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>For how long one controller has not heard of nodes, and since when those are back that were away. Only time in which it looked counts: when a whole cluster stood still, it heard nobody, and nobody was
/// gone.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeAbsences
{
    /// <summary>Counts at most from one look to the next. A controller looks once a second, or more often.</summary>
    public static readonly TimeSpan StepMax = TimeSpan.FromSeconds(1);

    /// <summary>Who is back for longer was never away.</summary>
    public static readonly TimeSpan BackMax = TimeSpan.FromMinutes(1);

    private MonotonicTime? lookedAt;

    /// <summary>For how long each node that is away now has been so.</summary>
    public ImmutableDictionary<NodeName, TimeSpan> GoneFor { get; private set; } = ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>Of nodes that were away a short while ago.</summary>
    public ImmutableDictionary<NodeName, TimeSpan> BackFor { get; private set; } = ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <param name="now">Not before that of the last look.</param>
    /// <param name="away">Those that are not heard of now. Who is not among them is there, and begins again when it goes.</param>
    public void Look(MonotonicTime now, IEnumerable<NodeName> away)
    {
        var passed = TimeSpan.FromMilliseconds(now.Milliseconds - (lookedAt ?? now).Milliseconds);
        var seen = passed < StepMax ? passed : StepMax;
        lookedAt = now;
        var gone = away.ToHashSet();
        BackFor = BackFor.Select(back => KeyValuePair.Create(back.Key, back.Value + seen))
            .Concat(GoneFor.Keys.Select(node => KeyValuePair.Create(node, TimeSpan.Zero)))
            .Where(back => back.Value < BackMax && !gone.Contains(back.Key))
            .ToImmutableDictionary();
        GoneFor = gone.ToImmutableDictionary(node => node, node => GoneFor.TryGetValue(node, out var before) ? before + seen : TimeSpan.Zero);
    }
}
