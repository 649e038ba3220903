using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Decides when this node agrees to the feature level of its own version. The controller raises the level
/// only as far as all nodes agree, and until then the previous release can take over again.</summary>
/// <remarks>
/// <para>The wait cannot be kept in the meta group, whose state the previous release must still be able to read and
/// write. So each node counts for itself and saves its count. Nodes compare their counts, and the lowest wins: one that
/// was just upgraded begins the wait again for all. A node with a new data directory takes over another's count, so
/// that replacing hosts does not put the level off for ever.</para>
/// <para>It counts the time in which the whole cluster has run, and not the time of day. A wrong clock must not make
/// an upgrade final, and neither must a weekend during which a failed release was turned off.</para>
/// </remarks>
/// <param name="level">The highest level that this node's version supports.</param>
/// <param name="saved">What was saved last, unless another version has run since.</param>
/// <param name="hasNewDirectory">No other version has ever run with this data directory.</param>
internal sealed class LevelWait(
    int level, LevelPolicy policy, TimeSpan? saved, bool hasNewDirectory, Queue<ClusterEffect> effects)
{
    /// <summary>A new node that has received no other node's count for this long uses its own.</summary>
    private static readonly TimeSpan InheritsFor = TimeSpan.FromSeconds(10);

    /// <summary>A longer time between two ticks means that the process or its machine was suspended.</summary>
    private static readonly TimeSpan TickMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan StepMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepMax = TimeSpan.FromMinutes(1);

    /// <summary>How often the count is saved and compared. A restart loses at most this much of it.</summary>
    private readonly TimeSpan _step = policy.Delay / 100 is { } step && step < StepMax
        ? (step > StepMin ? step : StepMin)
        : StepMax;

    /// <summary>The nodes whose last reports came from an earlier version.</summary>
    private readonly HashSet<NodeName> _old = [];

    private TimeSpan _waited = saved ?? TimeSpan.Zero;
    private TimeSpan? _saved = saved;
    private bool _inherits = hasNewDirectory && saved is null;
    private bool _isOver = level <= FeatureLevels.Oldest;
    private MonotonicTime? _tickedAt;
    private MonotonicTime? _askedAt;

    /// <summary>The report that this node sends to the others. Null if it has no level to wait for.</summary>
    public LevelWaitReport? Report => _isOver ? null : new(
        _waited >= policy.Delay ? level : FeatureLevels.Oldest,
        _inherits ? null : (long)_waited.TotalMilliseconds,
        (long?)(policy.Delay - _waited)?.TotalMilliseconds);

    /// <summary>Call on each tick of the node.</summary>
    public void Tick(MetaState meta, NodeName self, ClusterView view)
    {
        var passed = TimeSpan.FromMilliseconds((view.Now.Milliseconds - _tickedAt?.Milliseconds) ?? 0);
        _tickedAt = view.Now;
        _isOver |= meta.FeatureLevel >= level;
        if (_isOver)
        {
            Save(null);
        }
        else if (policy.Delay is null)
        {
            // The wait starts only when a delay is configured again. Otherwise, removing the setting that holds the
            // level would make the upgrade final at once.
            (_waited, _inherits) = (TimeSpan.Zero, false);
            Save(null);
        }
        else
        {
            // An unreachable node may have another version, so the time without it does not count.
            if (meta.VotingNodes.Keys.All(node => node == self || view.Reachable.Contains(node))
                && !_old.Any(node => view.Reachable.Contains(node) && meta.Nodes.ContainsKey(node)))
            {
                _waited += passed < TickMax ? passed : TickMax;
            }

            _inherits &= _waited < InheritsFor;
            AskOthers(view.Now);
            if (!_inherits && (_saved is not { } last || _waited < last || _waited >= last + _step))
            {
                Save(_waited);
            }
        }
    }

    /// <summary>Adopts another node's count if it is clearly lower, or if this node has no count of its own
    /// yet.</summary>
    public void RecordReport(MetaState? meta, NodeFacts report)
    {
        if (_isOver || meta?.Nodes.ContainsKey(report.Node) != true)
        {
            return;
        }

        if (report.FeatureLevel < level)
        {
            // The count stays at zero, because that node takes it over if it comes back with a new data directory.
            _old.Add(report.Node);
            (_waited, _inherits) = (TimeSpan.Zero, false);
            return;
        }

        _old.Remove(report.Node);

        // A read-only node may be unreachable for any time, so only its version matters, and not its count.
        var other = meta.IsReadOnly(report.Node) ? null : report.LevelWait?.Waited;

        // A count is up to a tick old when it is reported. Nodes that followed such differences would keep setting
        // each other back.
        if (other is { } count && (_inherits || count + _step + TickMax < _waited))
        {
            (_waited, _inherits) = (count, false);
        }
    }

    private void AskOthers(MonotonicTime now)
    {
        if (_inherits || _askedAt is not { } asked || now.Milliseconds - asked.Milliseconds >= _step.TotalMilliseconds)
        {
            _askedAt = now;
            effects.Enqueue(new ClusterEffect.AskReports());
        }
    }

    private void Save(TimeSpan? waited)
    {
        if (waited != _saved)
        {
            _saved = waited;
            effects.Enqueue(new ClusterEffect.SaveLevelWait(waited));
        }
    }
}

/// <summary>Reports the progress of a node's <see cref="LevelWait"/>. The names of its properties are sent between
/// nodes.</summary>
/// <param name="AgreedLevel">The cluster's level may rise up to this one.</param>
/// <param name="WaitedMs">The time counted so far. Null while the node has no count of its own.</param>
/// <param name="LeftMs">The time left, which is negative once the wait is over. Null if only an operator ends the
/// wait.</param>
internal sealed record LevelWaitReport(int AgreedLevel, long? WaitedMs, long? LeftMs)
{
    internal TimeSpan? Waited => WaitedMs is { } time ? TimeSpan.FromMilliseconds(time) : null;
}
