using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Makes the requests that one sender sends for one key take effect in the order of their arrival.</summary>
/// <remarks>
/// <para>A request waits here until the earlier ones for its keys have been answered. That alone would allow an actor
/// only one request per round trip on a key, so two common cases are faster. Writes of one key are pipelined, and their
/// shard keeps the order (<see cref="Command.After"/>). Equal reads that wait together share one reply.</para>
/// <para>A write with an ID is not pipelined. It may have been applied long ago, so the shard's record of it says
/// nothing about the writes before it.</para>
/// <para><c>RequestAdmission</c> makes all calls, on the router's thread, and passes in the time. It calls
/// <see cref="Add"/> for a new request, gets it back from <see cref="TryNextReady"/>, calls <see cref="Sent"/> when the
/// router has it, and calls <see cref="Answered"/> with its reply.</para>
/// </remarks>
internal sealed class SenderOrder<TClient>
{
    /// <summary>The most unanswered writes of one sender and key that are in flight at once. If the first must be
    /// resent, all of them are.</summary>
    public const int WritesAheadMax = 256;

    /// <summary>Roughly the memory of a queue with one entry.</summary>
    private const int QueueBytes = 256;

    private static readonly Unavailable TooLate = new(
        "the deadline passed while an earlier request of this actor for the same key was unanswered; nothing was done");

    private readonly Dictionary<object, SenderQueues<TClient>> _senders = [];
    private readonly Queue<OrderedRequest<TClient>> _ready = new();
    private readonly List<OrderedRequest<TClient>> _candidates = [];
    private long _numbers;
    private long _nextDeadline = long.MaxValue;

    /// <summary>The number of requests that have not been released yet.</summary>
    public int Waiting { get; private set; }

    /// <summary>Whether a request is kept in order. Watches and waits for locks are exempt, because they can last
    /// indefinitely.</summary>
    public static bool AppliesTo(KvRequest request) =>
        !request.Type.Has(RequestTraits.Waits) && request.Type.Subject != Subject.Shard;

    /// <summary>The memory that it takes to keep a valid request in order.</summary>
    public static long BytesOf(KvRequest request) =>
        QueueBytes * (1L + (request.Type.IsOperation ? 1 : request.OwnFootprint.Count()));

    /// <summary>Whether the sender has requests that are not answered yet.</summary>
    public bool HasRequestsOf(object sender) => _senders.ContainsKey(sender);

    /// <summary>Queues a request. <see cref="TryNextReady"/> returns it exactly once, now or later.</summary>
    /// <param name="request">A valid request that <see cref="AppliesTo"/> accepts.</param>
    public void Add(
        object sender, TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now, long charged = 0)
    {
        var queues = CollectionsMarshal.GetValueRefOrAddDefault(_senders, sender, out _) ??= new(sender);
        var ordered = new OrderedRequest<TClient>(queues, client, request, ++_numbers, now.Milliseconds, deadline)
        {
            ChargedBytes = charged,
        };
        queues.Add(ordered);
        Waiting++;
        if (!TryStart(ordered))
        {
            _nextDeadline = Math.Min(_nextDeadline, ordered.Deadline);
        }
    }

    /// <summary>Takes a request that is to be sent, or answered with its <see cref="OrderedRequest{TClient}.Reply"/>.
    /// </summary>
    public bool TryNextReady(out OrderedRequest<TClient> turn) => _ready.TryDequeue(out turn!);

    /// <summary>Records that the router has accepted the request, which may let the next write of its key be pipelined
    /// behind it.</summary>
    public void Sent(OrderedRequest<TClient> request, PendingRequest<TClient> pending, MonotonicTime now)
    {
        (request.Pending, request.After) = (pending, null);
        if (request is { IsSessionWrite: true, QueueNodes: [{ Place.Next.Value: var next }] })
        {
            _candidates.Add(next);
            StartCandidates(now);
        }
    }

    /// <summary>Removes an answered request, and releases those that waited for it. Call this for every request that
    /// <see cref="TryNextReady"/> returned.</summary>
    public void Answered(OrderedRequest<TClient> request, KvReply reply, MonotonicTime now)
    {
        if (request.SenderNode is null)
        {
            return;
        }

        if (!request.Request.IsWrite && reply is Found or NotFound)
        {
            ShareAnswer(request, reply);
        }

        Remove(request);
        StartCandidates(now);
    }

    /// <summary>Ends the waiting requests whose deadlines have passed.</summary>
    public void Tick(MonotonicTime now)
    {
        if (now.Milliseconds >= _nextDeadline)
        {
            RefuseUpTo(now.Milliseconds, TooLate);
            StartCandidates(now);
        }
    }

    /// <summary>Ends all waiting requests with this reply.</summary>
    public void Close(KvReply reply)
    {
        RefuseUpTo(long.MaxValue, reply);
        _candidates.Clear();
    }

    /// <returns>The write that this one can be sent behind; null if it must wait.</returns>
    private static PendingRequest<TClient>? WriteAheadOf(OrderedRequest<TClient> request) =>
        request is { IsSessionWrite: true, QueueNodes: [{ Place: var place }] }
        && place.Previous!.Value is { IsSessionWrite: true, Pending: { CanBeFollowed: true } earlier }
        && (place.List!.Count <= WritesAheadMax || place.List.Take(WritesAheadMax).Contains(request))
            ? earlier
            : null;

    /// <summary>Gives a read's reply to the equal reads that are queued right behind it. Only reads that arrived before
    /// it was released may share the reply, which could be stale for later ones.</summary>
    private void ShareAnswer(OrderedRequest<TClient> read, KvReply reply)
    {
        while (!read.Queues.HasRanges && read.QueueNodes[0].Place.Next?.Value is { } next
            && next.Number <= read.NewestNumberAtStart && next.Request.Equals(read.Request))
        {
            EndUnsent(next, reply);
        }
    }

    private void RefuseUpTo(long time, KvReply reply)
    {
        _nextDeadline = long.MaxValue;
        var waiting = _senders.Values.SelectMany(queues => queues.All)
            .Where(request => request.NewestNumberAtStart is null);
        foreach (var request in waiting.OrderBy(request => request.Number))
        {
            if (request.Deadline <= time)
            {
                EndUnsent(request, reply);
            }
            else
            {
                _nextDeadline = Math.Min(_nextDeadline, request.Deadline);
            }
        }
    }

    private void StartCandidates(MonotonicTime now)
    {
        foreach (var request in _candidates)
        {
            if (request is { NewestNumberAtStart: null, SenderNode: not null } && request.Deadline > now.Milliseconds)
            {
                TryStart(request);
            }
        }

        _candidates.Clear();
    }

    private bool TryStart(OrderedRequest<TClient> request)
    {
        var after = request.QueuesBehind == 0 ? null : WriteAheadOf(request);
        if (request.QueuesBehind > 0 && after is null)
        {
            return false;
        }

        if (request.Queues.EarlierOverlapOf(request) is { } earlier)
        {
            (earlier.Overlapping ??= []).Add(request);
            return false;
        }

        (request.After, request.NewestNumberAtStart) = (after, _numbers);
        MarkReady(request);
        return true;
    }

    private void EndUnsent(OrderedRequest<TClient> request, KvReply reply)
    {
        request.Reply = reply;
        Remove(request);
        MarkReady(request);
    }

    private void MarkReady(OrderedRequest<TClient> request)
    {
        Waiting--;
        _ready.Enqueue(request);
    }

    private void Remove(OrderedRequest<TClient> request)
    {
        request.Queues.Remove(request, _candidates);
        if (request.Queues.All.Count == 0)
        {
            _senders.Remove(request.Queues.Sender);
        }
    }
}
