using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Balancing;

/// <summary>Decides when to move leaders and shards so that no node has much more load or data than the
/// others.</summary>
/// <remarks>
/// <para>Three rules keep it from oscillating. A node must stay above the threshold for a while, moves then continue
/// until it is well below the threshold, and what has moved is not moved again for some minutes.</para>
/// <para>The controller creates a new balancer for each term in which it leads the meta group, so each one starts by
/// waiting. <see cref="BalancePlanner"/> calls <see cref="Next"/> when the cluster is stable and <see cref="Suspend"/>
/// when it is not. The class is not thread-safe.</para>
/// </remarks>
/// <param name="movesLeaders">False if the settings say that leaders stay where they were elected.</param>
internal sealed class Balancer(BalanceSettings settings, bool movesLeaders)
{
    /// <summary>The pause after a move, in which it is carried out and reported, or appears among the pending
    /// operations.</summary>
    private static readonly TimeSpan StepPause = TimeSpan.FromSeconds(4);

    private readonly Dictionary<GroupId, MonotonicTime> movedLeaders = [];
    private readonly Dictionary<ShardId, MonotonicTime> movedShards = [];
    private readonly Imbalance load = new(settings.Pause);
    private readonly Imbalance size = new(settings.Pause);
    private MonotonicTime? movedAt;

    /// <summary>A sentence that says what the balancer is doing, or why it does nothing.</summary>
    public string State { get; private set; } = "Waiting for the nodes' reports.";

    /// <summary>Whether an imbalance is being timed, so that something will move soon unless the load
    /// changes.</summary>
    public bool IsWatching => load.IsCounting || size.IsCounting;

    /// <summary>Returns a test of whether a node would get too much load if it led a group, or null if load does not
    /// count now. Leaders are also spread by their number, and that must not undo the balancer's work.</summary>
    public Func<GroupId, NodeName, bool>? Overloads(ClusterWeights? cluster)
    {
        if (cluster is null || cluster.Load.Total < settings.RequestsMin)
        {
            return null;
        }

        var (groups, rates) = (cluster.Groups.ToDictionary(group => group.Group), cluster.Load);
        return (id, node) => groups[id] is var group && group.Rate > rates.Mean * settings.Goal / 4
            && rates[node] + group.Rate > Math.Max(rates.Limit(settings.Goal), rates[group.Leader]);
    }

    /// <summary>Notes that nothing may move now, and resets the time for which an imbalance has lasted.</summary>
    /// <param name="why">The sentence that becomes <see cref="State"/>.</param>
    public void Suspend(string why)
    {
        State = why;
        load.End();
        size.End();
    }

    /// <summary>Returns the next move, or null if nothing is to move now.</summary>
    /// <param name="pinned">The shards that an operator has placed, which must not move.</param>
    public BalanceMove? Next(MonotonicTime now, ClusterWeights cluster, IReadOnlySet<ShardId> pinned)
    {
        if (IsWithin(StepPause, movedAt, now))
        {
            return null;
        }

        var (rates, bytes) = (cluster.Load, cluster.Size);
        var isQuiet = rates.Total < settings.RequestsMin;
        load.Update(now, !isQuiet && rates.Exceeds(load.IsDue ? settings.Goal : settings.Threshold));
        size.Update(now, bytes.Exceeds(size.IsDue ? settings.Goal : settings.Threshold)
            && bytes[bytes.Top] - bytes.Mean >= settings.BytesMin / (size.IsDue ? 2 : 1));
        var plans = new BalancePlans(
            cluster,
            settings,
            group => movesLeaders && !HasMoved(movedLeaders, group, now),
            shard => !pinned.Contains(shard) && !HasMoved(movedShards, shard, now));
        var (forLoad, forSize) = (load.IsCounting ? plans.ForLoad() : null, size.IsCounting ? plans.ForSize() : null);
        var move = (load.IsDue ? forLoad : null) ?? (size.IsDue ? forSize : null);
        State = move?.Reason
            ?? (forLoad is not null ? $"Waiting to see whether this lasts: {BalanceMessages.OfLoad(rates)}."
            : forSize is not null ? $"Waiting to see whether this lasts: {BalanceMessages.OfSize(bytes)}."
            : load.IsCounting && rates.Exceeds(settings.Threshold) ? NothingHelps(BalanceMessages.OfLoad(rates))
            : size.IsCounting && bytes.Exceeds(settings.Threshold) ? NothingHelps(BalanceMessages.OfSize(bytes))
            : isQuiet ? "The data is balanced, and the load is too low to need balancing."
            : "The load and the data are balanced.");
        load.EndUnless(forLoad is not null);
        size.EndUnless(forSize is not null);
        Remember(move, now);
        return move;
    }

    private static string NothingHelps(string imbalance) =>
        $"No move would help, although {imbalance}. A single shard cannot be split, and what was moved lately or by "
        + "hand stays where it is.";

    private static bool IsWithin(TimeSpan time, MonotonicTime? since, MonotonicTime now) =>
        now.Milliseconds - since?.Milliseconds < time.TotalMilliseconds;

    private bool HasMoved<T>(Dictionary<T, MonotonicTime> moved, T item, MonotonicTime now)
        where T : notnull => moved.TryGetValue(item, out var at) && IsWithin(settings.Cooldown, at, now);

    private void Remember(BalanceMove? move, MonotonicTime now)
    {
        movedAt = move is null ? movedAt : now;
        if (move is BalanceMove.OfLeader leader)
        {
            movedLeaders[leader.Group.Group] = now;
        }

        foreach (var shard in (move as BalanceMove.OfShards)?.Shards ?? [])
        {
            movedShards[shard] = now;
        }
    }

    /// <summary>Tracks how long some node has had too much load or data, and whether that is long enough to
    /// act.</summary>
    private sealed class Imbalance(TimeSpan pause)
    {
        private MonotonicTime? since;

        public bool IsCounting => since is not null;

        public bool IsDue { get; private set; }

        public void Update(MonotonicTime now, bool isUneven)
        {
            since = isUneven ? since ?? now : null;
            IsDue = isUneven && !IsWithin(pause, since, now);
        }

        public void End() => (since, IsDue) = (null, false);

        public void EndUnless(bool canBeMended)
        {
            if (!canBeMended)
            {
                End();
            }
        }
    }
}
