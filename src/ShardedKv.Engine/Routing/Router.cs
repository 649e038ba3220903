using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Routes each request to the groups that hold its keys, and answers it exactly once.</summary>
/// <remarks>
/// <para>The router does no I/O and reads no clock. Its host, which is the region's actor or the simulator, passes the
/// time with each call, and afterwards drains <see cref="TryNextEffect"/> and carries out the effects in order. The
/// router is not thread-safe.</para>
/// <para>The host reports metadata with <c>Configure</c>, requests with <c>Accept</c> and replicas' replies with
/// <c>Replied</c>, and calls <c>Tick</c> periodically. The router has no timers, so the ticks drive its deadlines and
/// retries. Requests wait until <c>Configure</c> has supplied a shard map.</para>
/// <para>If a write's deadline passes or the router closes while an attempt may have been applied, the write's outcome
/// is reported as unknown.</para>
/// </remarks>
internal sealed class Router<TClient>
{
    /// <summary>Even an idle router has a long poll for each watched shard.</summary>
    private const int IdleRequestsMax = 256;

    private readonly RouterOptions _options;
    private readonly RoutingView _routes = new();
    private readonly RequestTable<TClient> _table;
    private readonly RouterOutbox<TClient> _outbox;
    private readonly ShardCaller<TClient> _caller;
    private readonly CoordinatorRunner<TClient> _coordinators;

    /// <param name="options">The limits and timeouts.</param>
    /// <param name="newSession">Generates session IDs that are unique in the cluster.</param>
    /// <param name="local">The node whose replicas are tried first for reads that any replica may serve; null if there
    /// is none.</param>
    /// <param name="firstNumber">Requests are numbered above this value. It must be far from the numbers of the node's
    /// earlier processes, or a late reply to one of their requests could be mistaken for a reply to a new one.</param>
    public Router(RouterOptions options, Func<SessionId> newSession, NodeName? local = null, long firstNumber = 0)
    {
        _options = options;
        _table = new(firstNumber);
        _outbox = new(_table, _routes);
        _caller = new(options, _routes, _table, _outbox, new(options, newSession), new(local));
        Watches = new(options, _caller, _outbox.Answer);
        _coordinators = new(options, _routes, _table, _outbox, _caller, newSession);
        Admission = new(options, _routes, _table, _outbox, _caller, _coordinators, Watches) { Local = local };
    }

    /// <summary>The entry point for a node's requests. Unlike <c>Accept</c>, it applies all of the node's
    /// limits.</summary>
    internal RequestAdmission<TClient> Admission { get; }

    /// <summary>The clients that wait for changes.</summary>
    internal WatchTable<TClient> Watches { get; }

    internal RoutingView Routes => _routes;

    /// <summary>The node's measured links. The router scales its timeouts to their round trips.</summary>
    internal LinkMap Links
    {
        get => _caller.Links;
        set => _caller.Links = Admission.Links = value;
    }

    public int Waiting => _table.Count + Watches.Count;

    /// <summary>Whether no request's deadline or retry comes before this time, so that ticks may be left out. The
    /// probes of watched shards have no exact time.</summary>
    public bool IsIdleUntil(MonotonicTime time) => Admission.Waiting == 0 && !_caller.Silent.Any
        && _table.Count <= IdleRequestsMax && !Watches.IsAnyDue(time)
        && _table.All.All(request => Math.Min(request.Deadline, request.WakeAt) > time.Milliseconds);

    public ConfigNumber ConfigurationAt => _routes.Configuration.Number;

    public bool TryNextEffect(out RoutingEffect<TClient> effect) => _outbox.TryNext(out effect);

    /// <summary>Applies a newer state of the meta group, and sends the requests that were waiting for a route. An older
    /// state is ignored.</summary>
    public void Configure(MetaState meta, MonotonicTime now)
    {
        if (_routes.Update(meta))
        {
            foreach (var request in _table.InOrder().Where(request => !request.InFlight))
            {
                Resume(request, now);
            }
        }
    }

    /// <summary>Records a group's leader. If it is new, the group's outstanding requests are resent to it at
    /// once.</summary>
    public void LeaderKnown(GroupId group, NodeName leader, MonotonicTime now) =>
        _caller.LeaderKnown(group, leader, now);

    /// <summary>Handles the loss of the connection to a node. Requests that were sent to it are retried without waiting
    /// for their timeouts.</summary>
    public void NodeLost(NodeName node, MonotonicTime now)
    {
        _caller.NodeLost(node, now);
        Tick(now);
    }

    public void Accept(TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now) =>
        Admission.Route(client, request, deadline, now);

    /// <summary>Accepts a request that <see cref="SenderOrder{TClient}"/> has released for sending.</summary>
    /// <param name="after">An unanswered write of the same key that it must not overtake; null if there is
    /// none.</param>
    internal PendingRequest<TClient> AcceptAfter(
        PendingRequest<TClient>? after, TClient client, KvRequest request, TimeSpan deadline, MonotonicTime now) =>
        Admission.Route(client, request, deadline, now, after);

    /// <summary>Handles a replica's reply. It is ignored if the request has been answered already.</summary>
    public void Replied(Correlation correlation, KvReply reply, MonotonicTime now)
    {
        if (_table.Find(correlation) is { IsStarted: true } request)
        {
            if (reply is Watched && request.ParentRequest is not null)
            {
                Watches.LeaderAnswered(request.Shard, now);
            }

            var isBack = _caller.Silent.Replied(request.Group, request.Request, reply);
            _caller.Replied(request, KeyLocked.FromReleased(reply), now);
            if (isBack)
            {
                foreach (var held in _table.InOrder().Where(waiting => !waiting.IsStarted))
                {
                    Resume(held, now);
                }
            }
        }
    }

    /// <summary>Ends the requests whose deadlines have passed, and retries those that are due.</summary>
    public void Tick(MonotonicTime now)
    {
        Watches.Tick(now);
        _caller.Silent.Tick(now, _options.AttemptTimeoutOn(Links));
        foreach (var request in _table.InOrder())
        {
            if (now.Milliseconds >= request.Deadline)
            {
                _caller.Expire(request, now);
            }
            else if (now.Milliseconds >= request.WakeAt)
            {
                Resume(request, now);
            }
        }
    }

    /// <summary>Ends every outstanding request, because the region has stopped serving. The router can accept new
    /// requests afterwards.</summary>
    /// <param name="reason">The explanation that the replies give.</param>
    public void Close(string reason)
    {
        Watches.Close(new Unavailable(reason));
        var requests = _table.InOrder();
        foreach (var request in requests)
        {
            request.AbandonAttempt();
            KvReply reply = request.MayBeApplied
                ? new OutcomeUnknown($"the write was sent but not answered, and now {reason}")
                : new Unavailable(reason);
            _outbox.Complete(request, reply, null);
        }

        foreach (var request in requests)
        {
            if (request.ParentRequest is { IsAnswered: false } whole)
            {
                _coordinators.Abandon(whole, reason);
            }
        }
    }

    private void Resume(PendingRequest<TClient> request, MonotonicTime now)
    {
        if (request.IsStarted)
        {
            _caller.Retry(request, now);
        }
        else
        {
            Admission.TryStart(request, now);
        }
    }
}
