using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Runs the requests that take several steps: sends what each <see cref="Coordinator"/> asks for, and gives it
/// the replies.</summary>
/// <param name="newId">Generates identifiers that are unique in the cluster.</param>
internal sealed class CoordinatorRunner<TClient>(
    RouterOptions options,
    RoutingView routes,
    RequestTable<TClient> table,
    RouterOutbox<TClient> outbox,
    ShardCaller<TClient> caller,
    Func<SessionId> newId)
{
    /// <summary>The running scans of each single group, so that those of a lost group delay no others.</summary>
    private readonly Dictionary<GroupId, int> _scansOfGroups = [];
    private int _scansOfSeveral;

    /// <returns>Null if one shard answers the request in one step.</returns>
    public Coordinator? CoordinatorOf(KvRequest request) => request is Transaction transaction
        ? new TransactionCoordinator(transaction, newId)
        {
            MayCommitInParallel = options.CommitsInParallel(caller.Links),
            MayJoin = routes.Meta.FeatureLevel >= FeatureLevels.Lookups
                && options.LeaseStatus?.Invoke().Unrevoked.IsEmpty != false,
        }
        : RequestPlans.CoordinatorOf(request, newId);

    public bool HasCapacityFor(KvRequest request, Coordinator coordinator) => !coordinator.IsScan
        || ScansOf(RequestGroups.Only(request, routes)) < options.ScansMaxOver(routes.Configuration.Shards.Length);

    /// <summary>Starts a coordinated request. Its parts replace it in the request table, and each part gets its own
    /// reply, even if the deadline passes.</summary>
    public void Start(PendingRequest<TClient> whole, Coordinator coordinator, MonotonicTime now)
    {
        if (coordinator.IsScan)
        {
            coordinator.ScannedGroup = RequestGroups.Only(whole.Request, routes);
            ScansOf(coordinator.ScannedGroup)++;
        }

        table.Remove(whole);
        whole.Coordinator = coordinator;
        (coordinator.Links, coordinator.Level) = (caller.Links, routes.Meta.FeatureLevel);
        coordinator.TimeAllowed = TimeSpan.FromMilliseconds(Math.Min(whole.Deadline - now.Milliseconds, int.MaxValue));

        // A part whose deadline has passed is answered at once, and that can end the whole request.
        var parts = coordinator.Begin(routes.Configuration, routes.Meta.Limits.Hashing);
        foreach (var (place, part) in parts.Index().TakeWhile(_ => coordinator.Answer is null))
        {
            SendPart(whole, place, part, now);
        }
    }

    /// <summary>Ends a request whose coordinator needs another step, which a closing router cannot send.</summary>
    public void Abandon(PendingRequest<TClient> whole, string reason)
    {
        KvReply reply = whole.IsWrite
            ? new OutcomeUnknown($"the write was begun but not finished, and now {reason}")
            : new Unavailable(reason);
        End(whole, reply, null);
    }

    private ref int ScansOf(GroupId? group) => ref group is { } only
        ? ref CollectionsMarshal.GetValueRefOrAddDefault(_scansOfGroups, only, out _)
        : ref _scansOfSeveral;

    private void End(PendingRequest<TClient> whole, KvReply answer, MonotonicTime? now)
    {
        table.RemovePartsOf(whole);
        ScansOf(whole.Coordinator!.ScannedGroup) -= whole.Coordinator.IsScan ? 1 : 0;
        outbox.Deliver(whole, answer, now);
    }

    private void SendPart(PendingRequest<TClient> whole, int place, KvRequest part, MonotonicTime now)
    {
        var deadline = whole.Coordinator!.DeadlineOf(whole.Deadline, now);
        PendingRequest<TClient>? pending = null;
        pending = new PendingRequest<TClient>(table.NextNumber(), whole.Client, part, deadline)
        {
            ParentRequest = whole,
            OnReply = (reply, at) =>
            {
                if (reply is Unavailable or OutcomeUnknown && pending!.Target is not null)
                {
                    whole.Coordinator!.SilentGroup ??= routes.Describe(pending.Group);
                }

                Replied(whole, place, reply, at);
            },
        };
        caller.Call(pending, now);
    }

    /// <summary>Passes a part's reply to the coordinator, and carries out what the coordinator decides.</summary>
    /// <param name="now">Null if the router is closing, and nothing more may be sent.</param>
    private void Replied(PendingRequest<TClient> whole, int place, KvReply reply, MonotonicTime? now)
    {
        var coordinator = whole.Coordinator!;
        if (coordinator.HandleReply(place, reply) is { } next && now is { } time)
        {
            SendPart(whole, place, next, time);
        }
        else if (coordinator.Answer is { } answer)
        {
            // The sequel's steps go first, so that they are ahead of the client's next request.
            if (coordinator.Sequel is { } sequel && now is { } since)
            {
                Start(InBackground(whole.Request, since), sequel, since);
            }

            End(whole, answer, now);
        }
        else
        {
            // The first of these requests can end the whole request, if its deadline has passed.
            while (now is { } at && coordinator.Answer is null && coordinator.PendingParts.TryDequeue(out var more))
            {
                SendPart(whole, more.Part, more.Request, at);
            }
        }

        while (now is { } from && coordinator.CleanUps.TryDequeue(out var cleanUp))
        {
            StartCleanUp(cleanUp, from);
        }
    }

    private PendingRequest<TClient> InBackground(KvRequest request, MonotonicTime now) => table.NewInternal(
        request, now.Milliseconds + (long)options.ScanTimeout.TotalMilliseconds, static (_, _) => { });

    private void StartCleanUp(KvRequest request, MonotonicTime now)
    {
        var pending = InBackground(request, now);
        if (CoordinatorOf(request) is { } coordinator)
        {
            Start(pending, coordinator, now);
        }
        else if (RequestPlans.MayBeDeferred(request))
        {
            caller.CallWithNextWrite(pending, now);
        }
        else
        {
            caller.Call(pending, now);
        }
    }
}
