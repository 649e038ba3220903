using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>The requests of a router that wait, each under a number of its own.</summary>
/// <param name="last">The numbers that come are above it.</param>
internal sealed class RequestTable<TClient>(long last)
{
    private readonly Dictionary<Correlation, PendingRequest<TClient>> requests = [];
    private readonly HashSet<(Guid Transaction, Key Key)> finishing = [];
    private long numbers = last;

    public int Count => requests.Count;

    public Correlation NextNumber() => new(++numbers);

    public void Add(PendingRequest<TClient> request) => requests.Add(request.Correlation, request);

    /// <returns>False: it waited no more.</returns>
    public bool Remove(PendingRequest<TClient> request) => requests.Remove(request.Correlation);

    /// <returns>Null: it is answered.</returns>
    public PendingRequest<TClient>? Find(Correlation correlation) => requests.GetValueOrDefault(correlation);

    /// <summary>Creates a request of the router's own, which has no client. It is not added yet.</summary>
    public PendingRequest<TClient> NewInternal(
        KvRequest request, long deadline, Action<KvReply, MonotonicTime?> onReply) =>
        new(NextNumber(), default!, request, deadline) { OnReply = onReply };

    /// <returns>False if the same job is running already (<see cref="RequestPlans.JobOf"/>).</returns>
    public bool TryBegin(KvRequest request) => RequestPlans.JobOf(request) is not { } job || finishing.Add(job);

    /// <summary>The request is answered.</summary>
    public void End(KvRequest request)
    {
        if (RequestPlans.JobOf(request) is { } job)
        {
            finishing.Remove(job);
        }
    }

    /// <summary>What answers the attempts before is not about those that come.</summary>
    public void Renumber(PendingRequest<TClient> request)
    {
        Remove(request);
        request.Correlation = NextNumber();
        Add(request);
    }

    /// <summary>Requests go out in the order of their arrival, whatever the order of the table.</summary>
    public PendingRequest<TClient>[] InOrder()
    {
        var ordered = new PendingRequest<TClient>[requests.Count];
        requests.Values.CopyTo(ordered, 0);
        Array.Sort(ordered, static (a, b) => a.Correlation.Value.CompareTo(b.Correlation.Value));
        return ordered;
    }

    /// <summary>Nobody waits for the others: the whole request is answered.</summary>
    public void RemovePartsOf(PendingRequest<TClient> whole)
    {
        foreach (var part in requests.Values.Where(part => part.Whole == whole))
        {
            part.Ticket?.Session.Return(part.Ticket);
            Remove(part);
        }
    }
}
