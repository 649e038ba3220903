using Akka.Actor;
using ShardedKv.Actors.Memory;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Regions;

/// <summary>Charges each request to the node's memory and gives it to the router when it is its turn: first in
/// the order of its sender, and then among all requests for its group.</summary>
/// <remarks>For the region's actor alone.</remarks>
/// <param name="refuse">Answers a request that the router never gets.</param>
internal sealed class RegionAdmission(
    Router<RegionClient> router, RouterOptions options, NodeMemory memory, RegionAdmission.Refusal refuse)
{
    /// <summary>The tasks, timers and table entries of one request.</summary>
    private const int RequestBytes = 768;

    private readonly AdmissionQueue<RegionClient> _queue = new(memory.Plan.Gathered, router.GroupOf);
    private readonly SenderOrder<RegionClient> _order = new();
    private readonly Busy _busy = new(options.RetryPauseMax);
    private long _small;
    private long _large;
    private KvReply? _closed;

    public delegate void Refusal(KvRequest request, in RegionClient client, KvReply reply);

    public int Waiting => _queue.Waiting + _order.Waiting;

    /// <summary>The requests at the node's other partitions, as of their last ticks.</summary>
    public int InOtherPartitions { get; set; }

    /// <summary>Whether a new request of this actor might have to wait for an earlier one.</summary>
    public bool HasRequestsOf(IActorRef sender) => _order.HasRequestsOf(sender);

    public void Accept(in RegionClient client, KvRequest request, TimeSpan deadline, MonotonicTime now)
    {
        var bytes = PayloadSize.Of(request);
        var isOrdered = !client.SendsOnce && SenderOrder<RegionClient>.AppliesTo(request)
            && router.RefusalOf(request) is null;

        // HTTP has charged its requests before it read their bodies. Refused here, that work would be lost.
        var charge = client.Ask?.Door == RequestDoor.Http ? 0 : RequestBytes + bytes;
        charge += isOrdered ? SenderOrder<RegionClient>.BytesOf(request) : 0;

        // Overload must not cost a holder its lock, or keep the keys of a transaction locked. Nor may requests that
        // wait for a restore keep it from ending.
        var isUrgent = request.Type.Has(RequestTraits.Urgent) || request.FillsNewCluster;
        if ((!isUrgent && Waiting + _queue.Admitted + InOtherPartitions >= options.RequestsMax) || !TryCharge(charge, isUrgent))
        {
            refuse(request, client, (KvReply?)router.RefusalOf(request) ?? _busy);
            return;
        }

        var charged = client with { Charged = charge };
        if (isOrdered)
        {
            _order.Add(client.Actor, charged, request, deadline, now, client.IsPatient);
        }
        else
        {
            Admit(charged, request, bytes, deadline, now);
        }
    }

    /// <summary>To be called with every answer.</summary>
    public void Answered(in RegionClient client, KvReply reply, MonotonicTime now)
    {
        var wasRead = client.Place.Lane is { CountsReplies: true } && reply is Found or NotFound;
        _queue.Leave(client.Place, now, wasRead ? PayloadSize.Of(reply) : null);
        if (client.Order is { } ordered)
        {
            _order.Answered(ordered, reply, now);
        }

        if (client.Charged > 0)
        {
            var use = MemoryShares.UseOf(client.Charged);
            memory.Clients.Release(use, client.Charged);
            Held(use) -= client.Charged;
        }
    }

    public void Tick(MonotonicTime now)
    {
        _order.Tick(now);
        _queue.Tick(now);
    }

    /// <summary>Ends the requests that wait for their turn. To be called before the router's are ended.</summary>
    public void Close(string reason, MonotonicTime now)
    {
        _closed = new Unavailable(reason);
        _order.Close(_closed);
        _queue.Close(now);
        while (TakeTurn(now))
        {
        }

        _closed = null;
    }

    /// <returns>False: it is nobody's turn.</returns>
    public bool TakeTurn(MonotonicTime now)
    {
        if (!_queue.TryNextTurn(out var turn))
        {
            return TakeOrderedTurn(now);
        }

        if (turn.Place is { } place)
        {
            Start(turn.Client with { Place = place }, turn.Request, turn.Deadline, now);
        }
        else
        {
            refuse(turn.Request, turn.Client, router.RefusalOf(turn.Request) ?? _closed ?? _busy);
        }

        return true;
    }

    /// <summary>Gives back the memory of requests that will never be answered.</summary>
    public void ReleaseAll()
    {
        memory.Clients.Release(MemoryUse.Small, _small);
        memory.Clients.Release(MemoryUse.Large, _large);
        (_small, _large) = (0, 0);
    }

    private bool TakeOrderedTurn(MonotonicTime now)
    {
        if (!_order.TryNextTurn(out var turn))
        {
            return false;
        }

        var client = turn.Client with { Order = turn };
        if ((turn.Reply ?? _closed) is { } reply)
        {
            refuse(turn.Request, client, reply);
        }
        else
        {
            Admit(client, turn.Request, PayloadSize.Of(turn.Request), turn.TimeLeft(now), now);
        }

        return true;
    }

    private void Admit(in RegionClient client, KvRequest request, long bytes, TimeSpan deadline, MonotonicTime now)
    {
        if (_queue.TryAdmit(client, request, bytes, deadline, now, out var place))
        {
            Start(client with { Place = place }, request, deadline, now);
        }
    }

    private void Start(in RegionClient client, KvRequest request, TimeSpan deadline, MonotonicTime now)
    {
        var pending = router.AcceptAfter(client.Order?.After, client, request, deadline, now);
        if (client.Order is { } ordered)
        {
            _order.Sent(ordered, pending, now);
        }
    }

    private ref long Held(MemoryUse use) => ref use == MemoryUse.Small ? ref _small : ref _large;

    private bool TryCharge(long bytes, bool isUrgent)
    {
        var use = MemoryShares.UseOf(bytes);
        if (bytes > 0 && !memory.Clients.TryTake(use, bytes))
        {
            if (!isUrgent)
            {
                return false;
            }

            memory.Clients.Take(use, bytes);
        }

        Held(use) += bytes;
        return true;
    }
}
