using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Lets only as many requests into the router as the groups can answer in good time; the others wait here.
/// </summary>
/// <remarks>
/// Without it, an overloaded group would take longer than an attempt may, and the repeated attempts would add to its
/// load. A request that waits here has not been sent, so it can be answered <see cref="Busy"/>. Each group has lanes
/// of its own, so that a group without a leader holds up nobody else. Pure: time comes in with each call.
/// </remarks>
/// <param name="groupOf">The group of a request's first key; null while that is not known.</param>
/// <param name="hasReadOnlyReplica">The eventual reads of such a group have a lane of their own, so that they do not
/// wait behind reads that need the voters while this node is cut off.</param>
internal sealed class AdmissionQueue<TClient>(
    LaneLimits limits, Func<KvRequest, GroupId?> groupOf, Func<GroupId, bool>? hasReadOnlyReplica = null)
{
    /// <summary>What each operation of a request weighs beside its bytes, for the time that it takes.</summary>
    private const long OperationBytes = 512;

    private const long RewriteOperationBytes = LaneLimits.UsualBytesMax / Batch.OperationsMax;

    private readonly AdmissionLane _gathered =
        new(limits.RequestsMax, limits.RequestsMax, limits.GatheredBytesMax, limits.GatheredBytesMax);

    private readonly AdmissionLane _unplaced =
        new(limits.RequestsMax, limits.RequestsMax, limits.BytesMax, limits.BytesMax);

    private readonly Dictionary<(GroupId Group, bool Reads, bool Rewrites, bool IsLocal), AdmissionLane> _groups = [];
    private readonly Dictionary<AdmissionLane, LinkedList<Waiter>> _waiting = [];
    private readonly Queue<AdmissionTurn<TClient>> _turns = new();
    private long _nextRefusalAt = long.MaxValue;

    public LinkMap Links { get; set; } = FittedWaits.Unmeasured;

    /// <summary>Requests that wait for their turn.</summary>
    public int Waiting { get; private set; }

    /// <summary>Requests that have a place in a lane.</summary>
    public int Admitted { get; private set; }

    /// <summary>Admits a request, or queues it. A queued one comes out of <see cref="TryNextTurn"/> later.</summary>
    /// <param name="bytes">The request's <see cref="PayloadSize"/>.</param>
    /// <param name="place">To be given to <see cref="Leave"/> when the admitted request is answered.</param>
    public bool TryAdmit(
        TClient client, KvRequest request, long bytes, TimeSpan deadline, MonotonicTime now, out AdmissionPlace place)
    {
        place = PlaceOf(request, bytes) with { Since = now };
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

        // A request that got its turn with little time left would end with an unknown outcome instead of a refusal.
        var end = now.Milliseconds + (long)deadline.TotalMilliseconds;
        var refusedAt = now.Milliseconds + (long)(deadline.TotalMilliseconds / 2);
        waiters.AddLast(new Waiter(client, request, place, refusedAt, end));
        _nextRefusalAt = Math.Min(_nextRefusalAt, refusedAt);
        Waiting++;
        return false;
    }

    /// <summary>An admitted request is answered.</summary>
    /// <param name="replyBytes">The reply's <see cref="PayloadSize"/>; null for a failure.</param>
    public void Leave(AdmissionPlace place, MonotonicTime now, long? replyBytes = null)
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

    public bool TryNextTurn(out AdmissionTurn<TClient> turn) => _turns.TryDequeue(out turn);

    /// <param name="request">Need not be valid.</param>
    private static bool Rewrites(KvRequest? request) => request is not null && (request.Type.IsOperation
        ? request.IsWrite && request.Type.LoadsValue
        : request.Parts.Any(Rewrites));

    private AdmissionPlace PlaceOf(KvRequest request, long bytes)
    {
        // These wait by design, or end what others wait for.
        if (request.Type.Has(RequestTraits.Waits | RequestTraits.Urgent) || request.FillsNewCluster)
        {
            return default;
        }

        if (request.Type.Has(RequestTraits.Collects))
        {
            return new(_gathered, request.CollectedBytesMax);
        }

        if (groupOf(request) is not { } group || _waiting.ContainsKey(_unplaced))
        {
            return new(_unplaced, bytes);
        }

        var rewrites = Rewrites(request);
        var isLocal = request.ReadAt is ReadTier.EventualTier && hasReadOnlyReplica?.Invoke(group) == true;
        if (!_groups.TryGetValue((group, !request.IsWrite, rewrites, isLocal), out var lane))
        {
            var requestsMin = rewrites ? limits.RewritesMin : limits.RequestsMax;
            lane = new AdmissionLane(requestsMin, limits.RequestsMax, limits.BytesMin, limits.BytesMax)
            {
                CountsReplies = !request.IsWrite,
            };
            _groups.Add((group, !request.IsWrite, rewrites, isLocal), lane);
        }

        var operationBytes = rewrites ? RewriteOperationBytes : OperationBytes;
        return new(lane, bytes + (request.Parts.Count() * operationBytes));
    }

    private bool TryEnter(AdmissionPlace place, MonotonicTime now)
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
            if (!isLate && !TryEnter(next.Place, now))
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
        _turns.Enqueue(new(waiter.Client, waiter.Request, isAdmitted ? waiter.Place with { Since = now } : null, left));
    }

    private readonly record struct Waiter(
        TClient Client, KvRequest Request, AdmissionPlace Place, long RefusedAt, long End);
}

/// <summary>The end of a request's wait.</summary>
/// <param name="Place">Null if the request is refused.</param>
/// <param name="Deadline">The time that it has left.</param>
internal readonly record struct AdmissionTurn<TClient>(
    TClient Client, KvRequest Request, AdmissionPlace? Place, TimeSpan Deadline);
