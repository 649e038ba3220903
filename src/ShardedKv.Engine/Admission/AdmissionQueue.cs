using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Admits only as many requests into the router as the groups can answer promptly, and queues the
/// others.</summary>
/// <remarks>
/// <para>Without this limit, an overloaded group would take longer than the attempt timeout, and the retries would add
/// to its load. A queued request has not been sent, so it can safely be answered with <see cref="Busy"/>. Each group
/// has its own lanes, so that a group without a leader blocks no other. Each lane admits in the order of
/// arrival.</para>
/// <para><c>RequestAdmission</c> makes all calls, on the router's thread, and passes in the time. Every admitted
/// request must be passed to <see cref="Leave"/> once. Every queued request comes out of <see cref="TryNextResult"/>
/// once, either admitted or refused.</para>
/// </remarks>
/// <param name="groupOf">Returns the group of a request's first key, or null while that is not known. For a request
/// that collects replies, it returns null unless one group gives them all.</param>
/// <param name="readsApart">The eventual reads of such a group have a lane of their own, so that they do not wait
/// behind reads that need the voters while this node cannot reach a leader.</param>
internal sealed class AdmissionQueue<TClient>(
    LaneLimits limits, Func<KvRequest, GroupId?> groupOf, Func<GroupId, bool>? readsApart = null)
{
    /// <summary>The bytes that each operation of a request is charged beyond its size, to account for its processing
    /// time.</summary>
    private const long OperationBytes = 512;

    private const long RewriteOperationBytes = LaneLimits.DefaultBytesMax / Batch.OperationsMax;

    /// <summary>The requests that collect from a single group may take one such part of
    /// <see cref="LaneLimits.CollectedBytesMax"/>, or a larger one if there are fewer groups.</summary>
    private const int CollectingPartsMax = 4;

    /// <summary>The lane of the requests that collect replies from several groups, such as most scans.</summary>
    private readonly AdmissionLane _collectingLane =
        new(limits.RequestsMax, limits.RequestsMax, limits.CollectedBytesMax, limits.CollectedBytesMax);

    /// <summary>The lane of requests that arrive before the shard map is known. Later requests join it while it has
    /// waiters.</summary>
    private readonly AdmissionLane _unroutedLane =
        new(limits.RequestsMax, limits.RequestsMax, limits.BytesMax, limits.BytesMax);

    private readonly Dictionary<(GroupId Group, LaneKind Kind, bool IsLocal), AdmissionLane> _groups = [];
    private readonly Dictionary<AdmissionLane, LinkedList<Waiter>> _waiting = [];
    private readonly Queue<AdmissionResult<TClient>> _results = new();
    private long _nextRefusalAt = long.MaxValue;

    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    /// <summary>Returns the number of data groups.</summary>
    public Func<int> Groups { get; init; } = static () => 1;

    /// <summary>The number of queued requests.</summary>
    public int Waiting { get; private set; }

    /// <summary>The number of requests that hold a share of a lane.</summary>
    public int Admitted { get; private set; }

    /// <summary>Admits a request, or queues it. A queued one comes out of <see cref="TryNextResult"/> later.</summary>
    /// <param name="bytes">The request's <see cref="PayloadSize"/>.</param>
    /// <param name="place">To be given to <see cref="Leave"/> when the admitted request is answered.</param>
    /// <param name="silent">A group that the request needs and that does not answer. The request then takes that
    /// group's lane, whatever its first key is.</param>
    public bool TryAdmit(
        TClient client, KvRequest request, long bytes, TimeSpan deadline, MonotonicTime now, out AdmissionTicket place,
        GroupId? silent = null)
    {
        place = TicketFor(request, bytes, silent) with { Since = now };
        if (place.Lane is not { } lane)
        {
            return true;
        }

        if (!_waiting.TryGetValue(lane, out var waiters))
        {
            if (TryEnter(place, now))
            {
                return true;
            }

            _waiting.Add(lane, waiters = []);
        }

        // A request is refused after half of its time. If it were admitted with little time left, it would end with an
        // unknown outcome instead of a refusal.
        var end = now.Milliseconds + (long)deadline.TotalMilliseconds;
        var refusedAt = now.Milliseconds + (long)(deadline.TotalMilliseconds / 2);
        waiters.AddLast(new Waiter(client, request, place, refusedAt, end));
        _nextRefusalAt = Math.Min(_nextRefusalAt, refusedAt);
        Waiting++;
        return false;
    }

    /// <summary>Releases the share of an answered request, and admits the waiters that now fit.</summary>
    /// <param name="replyBytes">The reply's <see cref="PayloadSize"/>; null for a failure.</param>
    public void Leave(AdmissionTicket place, MonotonicTime now, long? replyBytes = null)
    {
        if (place.Lane is { } lane)
        {
            lane.Leave(place, now, replyBytes, Links);
            Admitted--;
            AdmitWaiters(lane, now);
        }
    }

    /// <summary>Refuses the requests that have waited for half of their time.</summary>
    public void Tick(MonotonicTime now)
    {
        if (now.Milliseconds >= _nextRefusalAt)
        {
            RefuseUpTo(now.Milliseconds, now);
        }
    }

    /// <summary>Refuses all requests that wait.</summary>
    public void Close(MonotonicTime now) => RefuseUpTo(long.MaxValue, now);

    /// <summary>Refuses the requests that wait for the leaders of these groups.</summary>
    public void Shed(Func<GroupId?, bool> groups, MonotonicTime now)
    {
        foreach (var (lane, waiters) in _waiting.Where(queue => groups(queue.Key.Awaited)).ToArray())
        {
            _waiting.Remove(lane);
            foreach (var waiter in waiters)
            {
                EndWait(waiter, isAdmitted: false, now);
            }
        }
    }

    public bool TryNextResult(out AdmissionResult<TClient> turn) => _results.TryDequeue(out turn);

    /// <summary>Whether the request has a write that must load the key's present value, such as an append.</summary>
    /// <param name="request">Need not be valid.</param>
    private static bool Rewrites(KvRequest? request) => request is not null && (request.Type.IsOperation
        ? request.IsWrite && request.Type.LoadsValue
        : request.Parts.Any(Rewrites));

    private AdmissionTicket TicketFor(KvRequest request, long bytes, GroupId? silent)
    {
        // These requests bypass the lanes, because they wait by design or release what other requests wait for.
        if (request.Type.Has(RequestTraits.Waits | RequestTraits.Urgent) || request is Restore { PassesHold: true })
        {
            return default;
        }

        var collects = request.Type.Has(RequestTraits.Collects);
        if ((silent ?? (collects || !_waiting.ContainsKey(_unroutedLane) ? groupOf(request) : null)) is not { } group)
        {
            return collects ? new(_collectingLane, request.CollectedBytesMax) : new(_unroutedLane, bytes);
        }

        var kind = collects ? LaneKind.Collects
            : !request.IsWrite ? LaneKind.Reads
            : Rewrites(request) ? LaneKind.Rewrites
            : LaneKind.Writes;
        var isLocal = request.ReadAt is ReadTier.EventualTier && readsApart?.Invoke(group) == true;
        if (!_groups.TryGetValue((group, kind, isLocal), out var lane))
        {
            _groups.Add((group, kind, isLocal), lane = NewLane(kind, isLocal ? null : group));
        }

        var operationBytes = kind == LaneKind.Rewrites ? RewriteOperationBytes : OperationBytes;
        return collects
            ? new(lane, request.CollectedBytesMax * Math.Clamp(Groups(), 1, CollectingPartsMax))
            : new(lane, bytes + (request.Parts.Count() * operationBytes));
    }

    private AdmissionLane NewLane(LaneKind kind, GroupId? awaited) => new(
        kind == LaneKind.Rewrites ? limits.RewritesMin : limits.RequestsMax,
        limits.RequestsMax,
        kind == LaneKind.Collects ? limits.CollectedBytesMax : limits.BytesMin,
        kind == LaneKind.Collects ? limits.CollectedBytesMax : limits.BytesMax)
    {
        CountsReplies = kind == LaneKind.Reads,
        Awaited = awaited,
    };

    private bool TryEnter(AdmissionTicket place, MonotonicTime now)
    {
        var isAdmitted = place.Lane!.TryEnter(place.Bytes, now);
        Admitted += isAdmitted ? 1 : 0;
        return isAdmitted;
    }

    private void AdmitWaiters(AdmissionLane lane, MonotonicTime now)
    {
        if (Waiting == 0 || !_waiting.TryGetValue(lane, out var waiters))
        {
            return;
        }

        while (waiters.First is { Value: var next })
        {
            var isLate = now.Milliseconds >= next.RefusedAt;
            if (!isLate && !TryEnter(next.Ticket, now))
            {
                return;
            }

            waiters.RemoveFirst();
            EndWait(next, isAdmitted: !isLate, now);
        }

        _waiting.Remove(lane);
    }

    private void RefuseUpTo(long time, MonotonicTime now)
    {
        _nextRefusalAt = long.MaxValue;
        foreach (var (lane, waiters) in _waiting.ToArray())
        {
            for (var node = waiters.First; node is not null;)
            {
                var next = node.Next;
                if (node.Value.RefusedAt <= time)
                {
                    waiters.Remove(node);
                    EndWait(node.Value, isAdmitted: false, now);
                }
                else
                {
                    _nextRefusalAt = Math.Min(_nextRefusalAt, node.Value.RefusedAt);
                }

                node = next;
            }

            if (waiters.Count == 0)
            {
                _waiting.Remove(lane);
            }

            // A smaller request may have waited behind one that is gone now.
            AdmitWaiters(lane, now);
        }
    }

    private void EndWait(in Waiter waiter, bool isAdmitted, MonotonicTime now)
    {
        Waiting--;
        var left = TimeSpan.FromMilliseconds(waiter.End - now.Milliseconds);
        _results.Enqueue(
            new(waiter.Client, waiter.Request, isAdmitted ? waiter.Ticket with { Since = now } : null, left));
    }

    private enum LaneKind
    {
        Reads,
        Writes,
        Rewrites,
        Collects,
    }

    private readonly record struct Waiter(
        TClient Client, KvRequest Request, AdmissionTicket Ticket, long RefusedAt, long End);
}

/// <summary>Reports that a queued request has been admitted or refused.</summary>
/// <param name="Ticket">Null if the request is refused.</param>
/// <param name="TimeLeft">The time that the request has left.</param>
internal readonly record struct AdmissionResult<TClient>(
    TClient Client, KvRequest Request, AdmissionTicket? Ticket, TimeSpan TimeLeft);
