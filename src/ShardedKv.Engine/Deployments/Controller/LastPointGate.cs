using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>Leads a node through the last restore point, which temporary nodes take when their stop costs a group its
/// majority.</summary>
/// <remarks>
/// <para>The nodes tell each other their <see cref="LastPointStep"/>. They wait until the applications of all stopping
/// nodes have written their last state, and then close. When every node that could lead a group refuses writes, one of
/// the closed nodes has the point taken. They all stay until it is published, so the groups keep their majorities.
/// </para>
/// <para>The refusal is not in the logs. Nobody would be left to lift it, and the groups could not serve again if the
/// nodes came back with their disks.</para>
/// </remarks>
internal sealed class LastPointGate(NodeName self, HostTraits host, Queue<ClusterEffect> effects)
{
    private const int AttemptsMax = 3;

    /// <summary>How long a node waits for the others to follow its step, or for a lost majority to return.</summary>
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(3);

    /// <summary>A point gets <see cref="HostTraits.HandOverMax"/>, but at least this long.</summary>
    private static readonly TimeSpan PointTimeMin = TimeSpan.FromSeconds(10);

    private LastPointStep step;
    private MonotonicTime stepAt;
    private MonotonicTime? majorityAt;
    private int attempts;
    private bool isTaking;

    /// <summary>All nodes have refused writes since the newest attempt began.</summary>
    private bool wereRefusing;

    private bool hasPoint;

    /// <summary>Whether the application has stopped, and this node would take a last point.</summary>
    public bool IsFinished { get; set; }

    public bool RefusesWrites => step >= LastPointStep.Refusing;

    /// <summary>Receives the outcome of a <see cref="ClusterEffect.TakeLastPoint"/>.</summary>
    public void AttemptEnded(bool isPublished) => (isTaking, hasPoint) = (false, isPublished);

    /// <summary>Takes the next step. Call it whenever another node has taken one, also on a node that stays.</summary>
    /// <param name="stop">Null unless this node is stopping.</param>
    public void Check(MetaState? meta, ClusterView view, StopFacts? stop)
    {
        majorityAt = stop is null ? null : stop.ReachesMajorities ? view.Now : majorityAt ?? view.Now;
        var next = step switch
        {
            > LastPointStep.Closed => step,
            LastPointStep.Closed => Outcome(meta!, view),
            _ when IsDue(stop, view) && stop!.ReachesMajorities && MayClose(stop, view) => LastPointStep.Closed,

            // An application that is slow to stop must not write to groups that have outlasted the point.
            LastPointStep.Refusing when view.Stopping.Contains(self) => step,
            _ when Others(view).Any(other => other.Value >= LastPointStep.Closed) => LastPointStep.Refusing,
            _ => IsFinished ? LastPointStep.Finished : LastPointStep.None,
        };
        if (next != step)
        {
            (step, stepAt) = (next, view.Now);
            effects.Enqueue(new ClusterEffect.AnnounceLastPoint(step));
        }

        if (step == LastPointStep.Closed && IsTurnToTake(meta!, view))
        {
            (attempts, isTaking, wereRefusing, hasPoint) = (attempts + 1, true, AllRefuse(meta!, view), false);
            effects.Enqueue(new ClusterEffect.TakeLastPoint());
        }
    }

    /// <summary>Amends the decision that the node has reached about its replicas.</summary>
    public ShutdownDecision Decide(ShutdownDecision handOver, ClusterView view, StopFacts? stop) => handOver with
    {
        MustWait = step switch
        {
            < LastPointStep.Closed => handOver.MustWait || IsDue(stop, view),
            LastPointStep.Closed => true,

            // The others would otherwise take their lost majority for a failure of the point.
            _ => !HasPassed(AnswerMax, stepAt, view) && Others(view).Any(other => other.Value == LastPointStep.Closed),
        },
        HasLastPoint = step == LastPointStep.Published,
    };

    private static bool HasPassed(TimeSpan time, MonotonicTime? since, ClusterView view) =>
        view.Now.Milliseconds - since?.Milliseconds >= time.TotalMilliseconds;

    private static bool AllRefuse(MetaState meta, ClusterView view) => view.Reachable
        .Where(meta.VotingNodes.ContainsKey)
        .All(node => view.LastPoint.GetValueOrDefault(node) >= LastPointStep.Refusing);

    private IEnumerable<KeyValuePair<NodeName, LastPointStep>> Others(ClusterView view) =>
        view.LastPoint.Where(node => node.Key != self);

    private bool IsDue(StopFacts? stop, ClusterView view) =>
        IsFinished && stop is { CostsMajority: true } && !HasPassed(AnswerMax, majorityAt, view);

    /// <summary>An application that is slow to stop gets half of the time, so that some is left for the point.
    /// </summary>
    private bool MayClose(StopFacts stop, ClusterView view) =>
        view.Stopping.All(node => node == self || view.LastPoint.ContainsKey(node))
        || Others(view).Any(other => other.Value >= LastPointStep.Closed)
        || HasPassed(host.HandOverMax / 2, stop.Since, view);

    /// <summary>If some node never answers, a point that may lack its last writes is still better than none.</summary>
    private bool IsTurnToTake(MetaState meta, ClusterView view) =>
        !isTaking && (AllRefuse(meta, view) || HasPassed(AnswerMax, stepAt, view))
        && !Others(view).Any(other => other.Value == LastPointStep.Closed && other.Key.CompareTo(self) < 0);

    private LastPointStep Outcome(MetaState meta, ClusterView view)
    {
        wereRefusing &= AllRefuse(meta, view);
        if ((hasPoint && wereRefusing) || Others(view).Any(other => other.Value == LastPointStep.Published))
        {
            return LastPointStep.Published;
        }

        var isOver = (!isTaking && attempts == AttemptsMax) || (hasPoint && !AllRefuse(meta, view))
            || HasPassed(host.HandOverMax > PointTimeMin ? host.HandOverMax : PointTimeMin, stepAt, view)
            || HasPassed(AnswerMax, majorityAt, view)
            || Others(view).Any(other => other.Value == LastPointStep.Failed);
        return isOver ? LastPointStep.Failed : LastPointStep.Closed;
    }

    /// <summary>What the stop of this node means for the groups.</summary>
    /// <param name="Since">When the node began to stop.</param>
    /// <param name="CostsMajority">The node can no longer hand over its replicas, and some group has no majority
    /// without the nodes that are stopping.</param>
    /// <param name="ReachesMajorities">Every group still has a majority, as a point needs it.</param>
    internal sealed record StopFacts(MonotonicTime Since, bool CostsMajority, bool ReachesMajorities);
}
