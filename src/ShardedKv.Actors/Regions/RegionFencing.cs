using Akka.Event;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Nodes;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Regions;

/// <summary>Changes a node's <see cref="ApplicationFence"/> and logs why. One actor does both, so the last line in the
/// log says whether requests are served.</summary>
internal sealed class RegionFencing(NodeGate gate, ILoggingAdapter log)
{
    /// <summary>Records and logs a change of the membership lease.</summary>
    /// <returns>The resulting fence, to be passed to <see cref="ChangeTo"/>.</returns>
    public ApplicationFence After(LeaseIs lease)
    {
        gate.DeathReason = lease.IsDead ? lease.Lapse : null;
        var fence = gate.Fence.Current with { AwaitsLease = false, LeaseLapseReason = lease.Refusal };
        if (lease.Lapse is null)
        {
            var level = gate.Fence.Current.LeaseLapseReason is null ? LogLevel.InfoLevel : LogLevel.WarningLevel;
            var serves = fence.RefusalReason is null ? ", and serves requests" : "";
            log.Log(level, null, "This member has its membership lease{0}", serves);
        }

        return fence;
    }

    /// <summary>Publishes a new fence, and logs a new fault or refusal.</summary>
    /// <returns>Why the requests in progress have to end; null if they may continue or the fence has not
    /// changed.</returns>
    public string? ChangeTo(ApplicationFence fence)
    {
        var before = gate.Fence.Current;
        if (fence == before)
        {
            return null;
        }

        gate.Fence.Current = fence;
        if (fence.RefusalReason is null && fence.FaultReason is not null)
        {
            log.Warning("Requests are served, but {0}", fence.FaultReason);
        }
        else if (fence.RefusalReason is not null && fence.RefusalReason != before.RefusalReason)
        {
            log.Error("Requests from this process are refused: {0}", fence.RefusalReason);
        }

        return fence.RefusalReason;
    }
}
