using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Checks each client's request, and hands it to the part of the router that carries it out.</summary>
/// <remarks>A request stays here while the cluster is not known or is restoring, while too many scans are running, or
/// while it has a predecessor that it cannot name to the shard.</remarks>
internal sealed class RouterAdmission<TClient>(
    RouterOptions options,
    RoutingView routes,
    RequestTable<TClient> table,
    RouterOutbox<TClient> outbox,
    ShardCaller<TClient> caller,
    CoordinatorRunner<TClient> coordinators,
    WatchTable<TClient> watches)
{
    public PendingRequest<TClient> Accept(
        TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now, PendingRequest<TClient>? after)
    {
        var end = now.Milliseconds + (long)options.DeadlineOf(request, deadline).TotalMilliseconds;
        var pending = new PendingRequest<TClient>(table.NextNumber(), client, request, end) { Predecessor = after };
        var isFull = table.Count >= options.RequestsMax && !request.FillsNewCluster;
        if (isFull || !table.TryBegin(request))
        {
            outbox.Answer(pending, new Busy(options.RetryPauseMax));
        }
        else if (RequestRules.Refusal(request, routes.Limits) is { } refusal)
        {
            outbox.Answer(pending, refusal);
        }
        else
        {
            table.Add(pending);
            TryStart(pending, now);
        }

        return pending;
    }

    /// <summary>Starts an accepted request, or pauses it if it cannot start yet.</summary>
    public void TryStart(PendingRequest<TClient> pending, MonotonicTime now)
    {
        if (routes.IsKnown)
        {
            pending.Request = LockRequestRules.AtLevel(pending.Request, routes.Meta.FeatureLevel);
        }

        var request = pending.Request;
        if (!routes.Admits(request))
        {
            Pause(pending, now);
        }
        else if (RequestRules.Refusal(request, routes) is { } refusal)
        {
            outbox.Complete(pending, refusal, now);
        }
        else if (pending.Predecessor is { } earlier
            && (!caller.CanFollow(earlier, now) || coordinators.CoordinatorOf(request) is not null))
        {
            Pause(pending, now);
        }
        else if (request.ResumesFrom is not null)
        {
            table.Remove(pending);
            watches.Accept(pending, routes.Configuration, routes.Meta, now);
        }
        else if (coordinators.CoordinatorOf(request) is not { } coordinator)
        {
            caller.Start(pending, now);
        }
        else if (coordinators.HasRoomFor(coordinator))
        {
            coordinators.Start(pending, coordinator, now);
        }
        else
        {
            Pause(pending, now);
        }
    }

    private void Pause(PendingRequest<TClient> request, MonotonicTime now) =>
        request.Pause(now, options.RetryPause, options.RetryPauseMax);
}
