using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>Holds the unanswered requests of one sender, in a queue for each key and lock and one queue for all
/// ranges.</summary>
internal sealed class SenderQueues<TClient>(object sender)
{
    /// <summary>A request is compared with this many earlier ranges. If there are more, it waits as if one of them had
    /// its key, which bounds the work for each request.</summary>
    private const int RangesComparedMax = 64;

    private static readonly Touch AnyRange = new(Subject.Range, default, default);

    private readonly Dictionary<Touch, LinkedList<OrderedRequest<TClient>>> _queues = [];
    private int _ranges;

    public object Sender => sender;

    /// <summary>All of the sender's unanswered requests, in the order of arrival.</summary>
    public LinkedList<OrderedRequest<TClient>> All { get; } = [];

    public bool HasRanges => _ranges > 0;

    public void Add(OrderedRequest<TClient> request)
    {
        request.SenderNode = All.AddLast(request);
        foreach (var touch in request.Request.OwnFootprint)
        {
            request.Range = touch.Range;
            var subject = new Touch(touch.Subject, default, touch.Key);
            var queue = CollectionsMarshal.GetValueRefOrAddDefault(_queues, subject, out _) ??= [];
            if (queue.Last?.Value != request)
            {
                request.QueuesBehind += queue.Count > 0 ? 1 : 0;
                request.QueueNodes.Add((subject, queue.AddLast(request)));
            }
        }

        _ranges += request.Range is null ? 0 : 1;
    }

    /// <param name="candidates">Receives the requests that may be ready to start now.</param>
    public void Remove(OrderedRequest<TClient> request, List<OrderedRequest<TClient>> candidates)
    {
        All.Remove(request.SenderNode!);
        request.SenderNode = null;
        _ranges -= request.Range is null ? 0 : 1;
        foreach (var (subject, place) in request.QueueNodes)
        {
            var queue = place.List!;
            if (place is { Previous: null, Next.Value: var next })
            {
                next.QueuesBehind--;
            }

            queue.Remove(place);
            if (queue.Count == 0)
            {
                _queues.Remove(subject);
            }
            else if (queue.Last!.Value.NewestNumberAtStart is null)
            {
                candidates.Add(queue.First(waiting => waiting.NewestNumberAtStart is null));
            }
        }

        if (request.Overlapping is { } overlapping)
        {
            candidates.AddRange(overlapping.OrderBy(later => later.Number));
        }
    }

    /// <summary>Finds an earlier request that overlaps this one through a range: either a range that contains one of
    /// this request's keys, or a request with a key in this request's range.</summary>
    public OrderedRequest<TClient>? EarlierOverlapOf(OrderedRequest<TClient> request)
    {
        if (request.Range is { } range)
        {
            var earlier = request.SenderNode!.Previous;
            while (earlier is not null && !earlier.Value.HasKeyIn(range))
            {
                earlier = earlier.Previous;
            }

            return earlier?.Value;
        }

        return HasRanges && request.Request.Type.Subject != Subject.Lock ? EarlierRangeOf(request) : null;
    }

    private OrderedRequest<TClient>? EarlierRangeOf(OrderedRequest<TClient> request) => _queues[AnyRange]
        .TakeWhile(earlier => earlier.Number < request.Number)
        .Where((earlier, place) => place == RangesComparedMax || request.HasKeyIn(earlier.Range!.Value))
        .FirstOrDefault();
}
