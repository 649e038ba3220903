using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Measures how long nodes have been unreachable, and how long ago they came back. Only the time in which the
/// controller was running counts, so a pause of the whole cluster does not make any node look lost.</summary>
internal sealed class NodeAbsences
{
    /// <summary>The most time that counts between two calls to <see cref="Look"/>. A controller calls it at least once
    /// a second.</summary>
    public static readonly TimeSpan StepMax = TimeSpan.FromSeconds(1);

    /// <summary>A node that has been back for this long is removed from <see cref="BackFor"/>.</summary>
    public static readonly TimeSpan BackMax = TimeSpan.FromMinutes(1);

    private MonotonicTime? updatedAt;

    /// <summary>How long each unreachable node has been unreachable.</summary>
    public ImmutableDictionary<NodeName, TimeSpan> GoneFor { get; private set; } =
        ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>How long ago each recently unreachable node came back.</summary>
    public ImmutableDictionary<NodeName, TimeSpan> BackFor { get; private set; } =
        ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>Advances the counts.</summary>
    /// <param name="now">The time, which must not be earlier than in the previous call.</param>
    /// <param name="away">The nodes that are unreachable now. Any other node's count restarts when it next becomes
    /// unreachable.</param>
    public void Look(MonotonicTime now, IEnumerable<NodeName> away)
    {
        var passed = TimeSpan.FromMilliseconds(now.Milliseconds - (updatedAt ?? now).Milliseconds);
        var seen = passed < StepMax ? passed : StepMax;
        updatedAt = now;
        var gone = away.ToHashSet();
        BackFor = BackFor.Select(back => KeyValuePair.Create(back.Key, back.Value + seen))
            .Concat(GoneFor.Keys.Select(node => KeyValuePair.Create(node, TimeSpan.Zero)))
            .Where(back => back.Value < BackMax && !gone.Contains(back.Key))
            .ToImmutableDictionary();
        GoneFor = gone.ToImmutableDictionary(
            node => node, node => GoneFor.TryGetValue(node, out var before) ? before + seen : TimeSpan.Zero);
    }
}
