using System.Diagnostics;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Calls;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>Makes a busy client faster: it chooses the node that leads a request's key, and lets concurrent calls share
/// a request. Thread-safe.</summary>
internal sealed class Shortcuts
{
    /// <summary>A program that makes fewer calls would not gain what it costs to ask the nodes.</summary>
    public const int FirstCalls = 64;

    /// <summary>With fewer calls in progress, each has a request of its own.</summary>
    public const int ConcurrentCallsMin = 8;

    private readonly NodeHttp _http;
    private readonly bool _choosesLeaders;
    private readonly bool _batchesCalls;
    private readonly (NodeOffers Offers, CallBatches Batches)[] _nodes;
    private int _calls;
    private int _inProgress;
    private volatile bool _readsLargeValues;

    public Shortcuts(NodeHttp http, IReadOnlyList<Uri> given, KvClientOptions options, TimeProvider time)
    {
        _http = http;
        _choosesLeaders = options.SendsToLeaders && given.Count > 1;
        _batchesCalls = options.BatchesCalls ?? options.Handler is null;
        _nodes = !_choosesLeaders && !_batchesCalls ? [] :
        [
            .. given.Select(node => new NodeOffers(http, node, time))
                .Select(offers => (offers, new CallBatches(http, offers, time))),
        ];
    }

    /// <summary>To be called once for each request.</summary>
    /// <returns>The node to ask first; null if any will do.</returns>
    public Uri? FirstNodeFor(KvRequest? request)
    {
        if (request is null || (_calls < FirstCalls && Interlocked.Increment(ref _calls) < FirstCalls))
        {
            return null;
        }

        var needsLeader = _choosesLeaders && request.ReadAt is not { AnyReplica: true };
        Uri? leader = null;
        foreach (var (offers, _) in _nodes)
        {
            if (needsLeader || (_batchesCalls && _inProgress >= ConcurrentCallsMin - 1))
            {
                offers.RefreshWhenDue();
            }

            leader ??= needsLeader && offers.Leads(request.Key) ? offers.Node : null;
        }

        return leader;
    }

    /// <summary>As <see cref="NodeHttp.SendAsync"/>.</summary>
    public async Task<NodeAnswer> SendAsync(Uri node, NodeRequest request, TimeSpan left, CancellationToken cancellation)
    {
        var (offers, batches) = Find(node);
        var (began, isCounted) = (Stopwatch.GetTimestamp(), request.Keyed is { } keyed && BatchedCall.Fits(keyed));
        try
        {
            NodeAnswer? answer = null;
            if (isCounted && Interlocked.Increment(ref _inProgress) >= ConcurrentCallsMin && _batchesCalls
                && batches is { AreTaken: true } && left > TimeSpan.Zero && !cancellation.IsCancellationRequested
                && CallOf(request, left) is { } call)
            {
                answer = await batches.SendAsync(call, request, left, cancellation).ConfigureAwait(false);
                left -= Stopwatch.GetElapsedTime(began);
            }

            answer ??= await _http.SendAsync(node, request, left, cancellation).ConfigureAwait(false);
            Note(request, answer, offers);
            return answer;
        }
        finally
        {
            if (isCounted)
            {
                Interlocked.Decrement(ref _inProgress);
            }
        }
    }

    private (NodeOffers? Offers, CallBatches? Batches) Find(Uri node)
    {
        foreach (var known in _nodes)
        {
            if (ReferenceEquals(known.Offers.Node, node) || known.Offers.Node == node)
            {
                return known;
            }
        }

        return default;
    }

    private void Note(NodeRequest request, NodeAnswer answer, NodeOffers? offers)
    {
        if (answer is not NodeAnswer.Answered)
        {
            offers?.Forget();
        }
        else if (request.Keyed is Get { IsPlain: true } or { Turn: not null }
            && answer is NodeAnswer.Answered { Status: 200, Body.Length: var bytes }
            && bytes > BatchedCall.ItemBytesMax != _readsLargeValues)
        {
            // A batch cannot return a large value, which is then read twice.
            _readsLargeValues = bytes > BatchedCall.ItemBytesMax;
        }
    }

    /// <returns>Null if the call needs a request of its own.</returns>
    private BatchedCall? CallOf(NodeRequest request, TimeSpan left)
    {
        // A trace goes on at the node by a header of the request. Batches are sent by the thread pool.
        if (!request.IsRepeatable || Activity.Current is { Recorded: true } || (request.IsRead && _readsLargeValues)
            || BlockingCall.Current is not null)
        {
            return null;
        }

        var call = new BatchedCall(request.Keyed, null, null, request.TimeoutWithin(left));
        foreach (var (name, value) in request.Headers)
        {
            switch (name)
            {
                case StoreHeaders.IdempotencyKey when value.Length <= byte.MaxValue && System.Text.Ascii.IsValid(value):
                    call = call with { IdempotencyKey = value };
                    break;
                case StoreHeaders.WriteNumber:
                    call = call with { WriteNumber = value };
                    break;
                case StoreHeaders.Object or StoreHeaders.UpdateTurn:
                    break;
                default:
                    return null;
            }
        }

        return call;
    }
}
