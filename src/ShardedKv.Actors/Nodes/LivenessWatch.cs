using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Passes the decisions of <see cref="Liveness"/> to health checks, the log and the host of a stand-alone node.
/// </summary>
internal sealed class LivenessWatch(LivenessSettings settings, NodeCondition condition, ILoggingAdapter log)
{
    private MonotonicTime? _failsSince;

    public Liveness Rules { get; } = new(settings.ShortageMax);

    /// <summary>Called on each tick of the node.</summary>
    public void Check(MonotonicTime now)
    {
        var reason = condition.RestartReason = Rules.RestartReason(now);
        if (reason is null)
        {
            if (_failsSince is not null)
            {
                log.Warning("This node passes its liveness check again");
            }

            _failsSince = null;
        }
        else if (_failsSince is not { } since)
        {
            _failsSince = now;
            log.Error("This node fails its liveness check and needs a restart: {0}", reason);
        }
        else if (now.Milliseconds - since.Milliseconds >= settings.ExitAfter?.TotalMilliseconds)
        {
            condition.GiveUp($"the node is exiting so that it can be restarted: {reason}");
        }
    }
}
