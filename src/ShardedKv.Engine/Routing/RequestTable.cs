using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Holds a router's unanswered requests, each under its own correlation number.</summary>
/// <param name="last">Numbers are issued in ascending order, beginning above this one.</param>
internal sealed class RequestTable<TClient>(long last)
{
    private readonly Dictionary<Correlation, PendingRequest<TClient>> requests = [];
    private readonly HashSet<(Guid Transaction, Key Key)> runningJobs = [];
    private long lastNumber = last;

    public int Count => requests.Count;

    public Correlation NextNumber() => new(++lastNumber);

    /// <summary>The requests in no particular order. The table must not change while they are enumerated.</summary>
    public IEnumerable<PendingRequest<TClient>> All => requests.Values;

    public void Add(PendingRequest<TClient> request)
    {
        requests.Add(request.Correlation, request);
        request.ParentRequest?.OpenParts += 1;
    }

    /// <returns>False if the request was not in the table.</returns>
    public bool Remove(PendingRequest<TClient> request)
    {
        var wasThere = requests.Remove(request.Correlation);
        request.ParentRequest?.OpenParts -= wasThere ? 1 : 0;
        return wasThere;
    }

    /// <returns>Null if no request is waiting under this number, usually because it has been answered.</returns>
    public PendingRequest<TClient>? Find(Correlation correlation) => requests.GetValueOrDefault(correlation);

    /// <summary>Creates an internal request, which has no client. The caller has to add it to the table.</summary>
    public PendingRequest<TClient> NewInternal(
        KvRequest request, long deadline, Action<KvReply, MonotonicTime?> onReply) =>
        new(NextNumber(), default!, request, deadline) { OnReply = onReply };

    /// <returns>False if the same job is running already (<see cref="RequestPlans.JobOf"/>).</returns>
    public bool TryBeginJob(KvRequest request) => RequestPlans.JobOf(request) is not { } job || runningJobs.Add(job);

    /// <summary>Marks the job of an answered request as finished, so that <see cref="TryBeginJob"/> accepts it
    /// again.</summary>
    public void EndJob(KvRequest request)
    {
        if (RequestPlans.JobOf(request) is { } job)
        {
            runningJobs.Remove(job);
        }
    }

    /// <summary>Gives the request a new number, so that late replies to its earlier attempts are ignored.</summary>
    public void Renumber(PendingRequest<TClient> request)
    {
        Remove(request);
        request.Correlation = NextNumber();
        Add(request);
    }

    /// <summary>Returns a copy of the requests in the order of their numbers, so that they are sent in the order of
    /// arrival and not in that of the hash table.</summary>
    public PendingRequest<TClient>[] InOrder()
    {
        var ordered = new PendingRequest<TClient>[requests.Count];
        requests.Values.CopyTo(ordered, 0);
        Array.Sort(ordered, static (a, b) => a.Correlation.Value.CompareTo(b.Correlation.Value));
        return ordered;
    }

    /// <summary>Drops the unanswered parts of a request that has ended, and releases their sequence numbers.</summary>
    public void RemovePartsOf(PendingRequest<TClient> whole)
    {
        // Most requests end with their last part, and must not pay for those that wait for another group.
        if (whole.OpenParts == 0)
        {
            return;
        }

        foreach (var part in requests.Values.Where(part => part.ParentRequest == whole))
        {
            part.Ticket?.Session.Return(part.Ticket);
            Remove(part);
        }
    }
}
