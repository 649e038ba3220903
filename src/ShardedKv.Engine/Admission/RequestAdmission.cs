using ShardedKv.Core.Configurations;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Holds the first steps of admission. They keep no state, so any thread may call them.</summary>
/// <remarks>This file lists the reasons why a node delays or refuses a request, numbered in the order in which a
/// request meets them. Only HTTP requests take the first two steps. After the last step,
/// <see cref="ShardCaller{TClient}"/> sends the request. For that it needs a leader, this member's lease, and a free
/// sequence number in the node's session.</remarks>
internal static class RequestAdmission
{
    /// <summary>This is longer than a client may stall, so that slow clients are disconnected in time to free memory
    /// for the waiters.</summary>
    private static readonly TimeSpan MemoryWaitMax = TimeSpan.FromSeconds(3);

    /// <summary>Step 1. A request is refused if the server has no capacity for its connection or stream. Health checks
    /// and metrics are answered even then, and urgent requests have places of their own.</summary>
    public static bool MayBegin(bool hasSpace, bool isProbe) => hasSpace || isProbe;

    /// <summary>Step 2. A request waits until <see cref="MemoryShares"/> has memory for its body and its reply. It is
    /// refused after the returned timeout, which is zero on a connection beyond the node's limit.</summary>
    public static TimeSpan MemoryTimeout(TimeSpan deadline, bool isOnSpareConnection) =>
        isOnSpareConnection ? TimeSpan.Zero : deadline / 2 < MemoryWaitMax ? deadline / 2 : MemoryWaitMax;

    /// <summary>The time that a request has left after step 2, which takes at most half of it.</summary>
    public static TimeSpan TimeLeft(TimeSpan time, TimeSpan waited) => waited < time / 2 ? time - waited : time / 2;

    /// <summary>Step 3. A request is answered <see cref="Unavailable"/> if this process may have been replaced, or if
    /// the node has stopped serving.</summary>
    /// <returns>The reason; null if the node takes requests.</returns>
    public static string? Refusal(ApplicationFence fence, string? closed) => fence.RefusalReason ?? closed;
}

/// <summary>Runs the steps of admission that a request takes in its region, from step 3 on.</summary>
/// <remarks>
/// <para>The router's host offers each request to <see cref="Accept"/>, and reports each of the router's replies to
/// <see cref="Answered"/>. Whenever the router has no more effects, the host calls <see cref="ContinueNext"/> until it
/// returns false. It also calls <see cref="Tick"/> periodically. The class does no I/O and is not thread-safe.</para>
/// <para>A request that <see cref="Accept"/> takes gets one reply: as an effect of the router, or as an
/// <see cref="UnsentAnswer{TClient}"/> if it ends in a queue. Until then it holds its memory, its position in its
/// sender's order and its share of a lane. A lane is one of a group's queues, and limits how many requests are in the
/// router at once.</para>
/// <para>An outage stays in its group. A request that needs one of the <see cref="SilentGroups"/> waits in that group's
/// lane, and only while the node has plenty of what all groups share.</para>
/// </remarks>
internal sealed class RequestAdmission<TClient>(
    RouterOptions options,
    RoutingView routes,
    RequestTable<TClient> table,
    RouterOutbox<TClient> outbox,
    ShardCaller<TClient> caller,
    CoordinatorRunner<TClient> coordinators,
    WatchTable<TClient> watches)
{
    /// <summary>The memory that is charged for the tasks, timers and table entries of one request.</summary>
    private const int RequestBytes = 768;

    /// <summary>Half of the urgent requests that an HTTP server takes on connections beyond its limit.</summary>
    private const int SilentConnectionsMax = 8;

    private readonly SenderOrder<TClient> _order = new();
    private readonly OutageRules<TClient> _outages = new(options, routes, caller);
    private readonly AdmissionQueue<(TClient Client, AdmissionHold<TClient> Hold)> _queue = new(
        options.Lanes,
        request => !routes.IsKnown ? null
            : request.Type.Has(RequestTraits.Collects) ? RequestGroups.Only(request, routes)
            : routes.ShardOf(request).Group,
        group => caller.HasReadOnlyReplica(group) || caller.Silent.Contains(group))
    {
        Groups = () => routes.Meta.Placements.Count - 1,
    };

    private readonly Busy _busy = new(options.RetryPauseMax);
    private long _small;
    private long _large;
    private long _urgent;
    private KvReply? _closed;

    /// <summary>The node at which the requests arrive; null on a client node.</summary>
    public NodeName? Local { get; init; }

    public LinkMap Links
    {
        get => _queue.Links;
        set => _queue.Links = value;
    }

    /// <summary>The number of requests that wait at step 6 or 7.</summary>
    public int Waiting => _queue.Waiting + _order.Waiting;

    /// <summary>The number of requests that hold a share of a lane.</summary>
    public int Admitted => _queue.Admitted;

    /// <summary>The number of requests in the region's other partitions, as of their last ticks.</summary>
    public int InOtherPartitions { get; set; }

    /// <summary>The memory that urgent requests hold of <see cref="LaneLimits.UrgentBytesMax"/>.</summary>
    public long UrgentBytes => _urgent;

    /// <summary>Whether the node keeps the rest of its places and memory for the groups that answer.</summary>
    private bool IsCrowded => Math.Max(Waiting + Admitted, table.Count) + InOtherPartitions >= options.RequestsMax / 2
        || options.Memory?.IsCrowded == true;

    /// <summary>Whether a new request of this actor might have to wait for an earlier one.</summary>
    public bool HasRequestsOf(object sender) => _order.HasRequestsOf(sender);

    /// <returns>The refusal, or null if the request is accepted and will be answered later.</returns>
    public KvReply? Accept(
        in TClient client, KvRequest request, TimeSpan deadline, in ArrivalFacts facts, MonotonicTime now)
    {
        // Step 3. The host has evaluated it with RequestAdmission.Refusal.
        if (facts.Refusal is { } reason)
        {
            return new Unavailable(reason);
        }

        // A write is also refused here if the node's settings say so, unless a recovery has made it a voter. A node
        // that is starting cannot tell yet, so its caller is to try again.
        if (options.RefusesWrites && RequestRules.ChangesKeysOrLocks(request) && !routes.IsPromoted(Local))
        {
            return routes.IsKnown ? RequestRules.WritesRefused : _busy;
        }

        // Step 4. A request is refused if the node has too many. Overload must not cost a holder its lock, or keep the
        // keys of a transaction locked. Nor may requests that wait for a restore keep it from ending.
        var isUrgent = IsUrgent(request);
        var bytes = PayloadSize.Of(request);
        var urgentBytes = UrgentBytesOf(request);
        if (isUrgent
            ? _urgent + urgentBytes > options.Lanes.UrgentBytesMax
            : Waiting + Admitted + InOtherPartitions >= options.RequestsMax)
        {
            return Overloaded(request);
        }

        // One that would wait for a silent group is refused much earlier, which leaves the rest to the other groups.
        if (caller.Silent.Any && !MayWaitForSilentGroup(request, facts)
            && _outages.SilentGroupOf(request) is { } silent)
        {
            _outages.Probe(silent, now);
            return Overloaded(request);
        }

        // Step 5. It is refused if there is no memory for it.
        var isOrdered =
            facts.Sender is not null && SenderOrder<TClient>.AppliesTo(request) && RefusalOf(request) is null;
        var charge = (facts.IsCharged ? 0 : RequestBytes + bytes)
            + (isOrdered ? SenderOrder<TClient>.BytesOf(request) : 0);
        if (!TryCharge(charge, isUrgent))
        {
            return Overloaded(request);
        }

        _urgent += urgentBytes;

        // Step 6. It waits for its sender's earlier requests for the same keys, until its deadline.
        if (isOrdered)
        {
            _order.Add(facts.Sender!, client, request, deadline, now, charge);
        }
        else
        {
            EnterLane(client, request, bytes, deadline, new(charge) { UrgentBytes = urgentBytes }, now);
        }

        return null;
    }

    /// <summary>Step 7. A request waits while its group is busy, and is refused after half of its time.</summary>
    private void EnterLane(
        in TClient client, KvRequest request, long bytes, TimeSpan deadline, in AdmissionHold<TClient> hold,
        MonotonicTime now)
    {
        var silent = _outages.SilentGroupOf(request);
        if (_queue.TryAdmit((client, hold), request, bytes, deadline, now, out var place, silent))
        {
            Route(client, request, deadline, now, hold.Order?.After, hold with { Ticket = place });
        }
    }

    /// <summary>Gives a request to the router. A program that uses the router without the queues enters here.</summary>
    /// <param name="after">An unanswered write of the same key that it must not overtake; null if there is none.
    /// </param>
    public PendingRequest<TClient> Route(
        in TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now,
        PendingRequest<TClient>? after = null, in AdmissionHold<TClient> hold = default)
    {
        var end = now.Milliseconds + (long)options.DeadlineOf(request, deadline).TotalMilliseconds;
        var pending = new PendingRequest<TClient>(table.NextNumber(), client, request, end)
        {
            Predecessor = after,
            Hold = hold,
        };
        if ((table.Count >= options.RequestsMax && !IsUrgent(request)) || !table.TryBeginJob(request))
        {
            // Step 8. It is refused if the router is full, counting the parts of requests, unless it is urgent. A
            // request to finish an abandoned transaction is also refused while the same one is running.
            outbox.Answer(pending, _busy);
        }
        else if (RefusalOf(request) is { } fault)
        {
            // Step 9. It is rejected if it is invalid.
            outbox.Answer(pending, fault);
        }
        else
        {
            table.Add(pending);
            TryStart(pending, now);
        }

        if (hold.Order is { } ordered)
        {
            _order.Sent(ordered, pending, now);
        }

        return pending;
    }

    /// <summary>Starts a request that is in the router's table, or makes it back off. The router calls this again until
    /// the request starts or its deadline passes.</summary>
    public void TryStart(PendingRequest<TClient> pending, MonotonicTime now)
    {
        pending.Request = LockRequestRules.WithLabel(pending.Request);

        var request = pending.Request;
        if (!routes.Admits(request))
        {
            // Step 10. It waits while the cluster is not known, or is restoring.
            BackOff(pending, now);
        }
        else if (RequestRules.Refusal(request, routes) is { } refusal)
        {
            // Step 11. It is rejected if this cluster cannot do it, for example at its feature level.
            outbox.Complete(pending, refusal, now);
        }
        else if (pending.Predecessor is { } earlier
            && (!caller.CanFollow(earlier, now) || coordinators.CoordinatorOf(request) is not null))
        {
            // Step 12. It waits for an earlier write of its sender, if it cannot ask the shard to keep the two in
            // order.
            BackOff(pending, now);
        }
        else if (request is Watch { From: not null })
        {
            table.Remove(pending);
            watches.Accept(pending, routes.Configuration, routes.Meta, now);
        }
        else if (coordinators.CoordinatorOf(request) is not { } coordinator)
        {
            caller.Start(pending, now);
        }
        else if (_outages.BlockerOf(request) is { } silent)
        {
            // Step 13. A scan or a transaction of several groups waits while one of them is silent.
            pending.Blocker = silent;
            BackOff(pending, now);
            _outages.Probe(silent, now);
        }
        else if (coordinators.HasCapacityFor(request, coordinator))
        {
            coordinators.Start(pending, coordinator, now);
        }
        else
        {
            // Step 14. A scan waits while too many scans of the same groups are running.
            BackOff(pending, now);
        }
    }

    /// <summary>Continues one request whose wait at step 6 or 7 has ended.</summary>
    /// <param name="answer">Set if the request ends without being sent. The host must deliver it.</param>
    /// <returns>False if no request is ready to continue.</returns>
    public bool ContinueNext(MonotonicTime now, out UnsentAnswer<TClient>? answer)
    {
        answer = null;
        if (_queue.TryNextResult(out var turn))
        {
            var (client, hold) = turn.Client;
            if (turn.Ticket is not { } place)
            {
                answer = End(client, turn.Request, hold, Overloaded(turn.Request), now);
            }
            else if (IsNeededByOthers(place) && _outages.SilentGroupOf(turn.Request) is not null)
            {
                // The group has fallen silent while the request was queued.
                _queue.Leave(place, now);
                EnterLane(client, turn.Request, PayloadSize.Of(turn.Request), turn.TimeLeft, hold, now);
            }
            else
            {
                Route(client, turn.Request, turn.TimeLeft, now, hold.Order?.After, hold with { Ticket = place });
            }
        }
        else if (_order.TryNextReady(out var next))
        {
            var hold = new AdmissionHold<TClient>(next.ChargedBytes, next)
            {
                UrgentBytes = UrgentBytesOf(next.Request),
            };
            if ((next.Reply ?? _closed) is { } reply)
            {
                answer = End(next.Client, next.Request, hold, reply, now);
            }
            else
            {
                EnterLane(next.Client, next.Request, PayloadSize.Of(next.Request), next.TimeLeft(now), hold, now);
            }
        }
        else
        {
            return false;
        }

        return true;
    }

    /// <summary>Releases what an answered request holds, which may let queued requests continue.</summary>
    public void Answered(in AdmissionHold<TClient> hold, KvReply reply, MonotonicTime now)
    {
        var wasRead = hold.Ticket.Lane is { CountsReplies: true } && reply is Found or NotFound or EntityRecovered;
        _queue.Leave(hold.Ticket, now, wasRead ? PayloadSize.Of(reply) : null);
        _urgent -= hold.UrgentBytes;
        if (hold.Order is { } ordered)
        {
            _order.Answered(ordered, reply, now);
        }

        if (hold.ChargedBytes > 0)
        {
            Release(MemoryShares.UseOf(hold.ChargedBytes), hold.ChargedBytes);
        }
    }

    public void Tick(MonotonicTime now)
    {
        _order.Tick(now);
        _queue.Tick(now);
        if (caller.Silent.Any)
        {
            ReleaseFromOutages(now);
        }
    }

    /// <summary>Ends the queued requests, and returns their replies. Call this before closing the router.</summary>
    public List<UnsentAnswer<TClient>> Close(string reason, MonotonicTime now)
    {
        _closed = new Unavailable(reason);
        _order.Close(_closed);
        _queue.Close(now);
        List<UnsentAnswer<TClient>> answers = [];
        while (ContinueNext(now, out var answer))
        {
            if (answer is { } unsent)
            {
                answers.Add(unsent);
            }
        }

        _closed = null;
        return answers;
    }

    /// <summary>Gives back the memory of requests that will never be answered.</summary>
    public void ReleaseAll()
    {
        Release(MemoryUse.Small, _small);
        Release(MemoryUse.Large, _large);
    }

    private static bool IsUrgent(KvRequest request) =>
        request.Type.Has(RequestTraits.Urgent) || request is Restore { PassesHold: true };

    /// <summary>A restore limits its own requests, so they are not counted.</summary>
    private static long UrgentBytesOf(KvRequest request) =>
        request.Type.Has(RequestTraits.Urgent) ? RequestBytes + PayloadSize.Of(request) : 0;

    /// <summary>A renewal or release that came over HTTP keeps its connection, which urgent requests for other groups
    /// need. A few of them may wait all the same, because a silent group may only be overloaded.</summary>
    private bool MayWaitForSilentGroup(KvRequest request, in ArrivalFacts facts) =>
        !IsUrgent(request) ? !IsCrowded
        : facts.IsCharged && request.Type.Subject == Subject.Lock
            ? !IsCrowded || _urgent < SilentConnectionsMax * RequestBytes
            : _urgent < options.Lanes.UrgentBytesMax / 2;

    /// <summary>Takes back what requests were given before their group fell silent.</summary>
    private void ReleaseFromOutages(MonotonicTime now)
    {
        foreach (var request in table.All)
        {
            var whole = request.ParentRequest ?? request;
            if (IsNeededByOthers(whole.Hold.Ticket) && _outages.IsStuck(request))
            {
                _queue.Leave(whole.Hold.Ticket, now);
                whole.Hold = whole.Hold with { Ticket = default };
            }
        }

        if (IsCrowded)
        {
            _queue.Shed(caller.Silent.Contains, now);
        }
    }

    private bool IsNeededByOthers(in AdmissionTicket place) =>
        place.Lane is { } lane && !caller.Silent.Contains(lane.Awaited);

    private Rejected? RefusalOf(KvRequest request) => RequestRules.Refusal(request, routes.Limits);

    /// <summary>Returns the reply for a request that is shed. An invalid request gets its rejection instead of
    /// <see cref="Busy"/>, which its client would retry in vain.</summary>
    private KvReply Overloaded(KvRequest request) =>
        RefusalOf(request) ?? _closed ?? _outages.RefusalOf(request) ?? (KvReply)_busy;

    private void BackOff(PendingRequest<TClient> request, MonotonicTime now) =>
        request.BackOff(now, options.RetryPause, options.RetryPauseMax);

    private UnsentAnswer<TClient> End(
        in TClient client, KvRequest request, in AdmissionHold<TClient> hold, KvReply reply, MonotonicTime now)
    {
        Answered(hold, reply, now);
        return new(client, request, reply);
    }

    private bool TryCharge(long bytes, bool isUrgent)
    {
        var use = MemoryShares.UseOf(bytes);
        if (bytes > 0 && options.Memory is { } memory && !memory.TryTake(use, bytes))
        {
            if (!isUrgent)
            {
                return false;
            }

            memory.Take(use, bytes);
        }

        Held(use) += bytes;
        return true;
    }

    private void Release(MemoryUse use, long bytes)
    {
        options.Memory?.Release(use, bytes);
        Held(use) -= bytes;
    }

    private ref long Held(MemoryUse use) => ref use == MemoryUse.Small ? ref _small : ref _large;
}
