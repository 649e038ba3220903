using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Completes a router's requests, and queues the sends and replies that the router's host has to carry
/// out.</summary>
internal sealed class RouterOutbox<TClient>(RequestTable<TClient> table, RoutingView routes)
{
    private readonly Queue<RoutingEffect<TClient>> _effects = new();

    public bool TryNext(out RoutingEffect<TClient> effect) => _effects.TryDequeue(out effect);

    public void Send(PendingRequest<TClient> request, NodeName target) => _effects.Enqueue(new(request, target, null));

    /// <summary>Answers a client whose request is not in the table.</summary>
    public void Answer(PendingRequest<TClient> request, KvReply reply) => _effects.Enqueue(new(request, null, reply));

    /// <summary>Takes a request out of the table and delivers its final reply.</summary>
    /// <param name="now">Null if the router is closing, and nothing more may be sent.</param>
    public void Complete(PendingRequest<TClient> request, KvReply reply, MonotonicTime? now)
    {
        // A part is no longer in the table when the whole request has been answered without it.
        if (table.Remove(request) || request.ParentRequest is null)
        {
            request.Ticket?.Session.Return(request.Ticket);
            Deliver(request, routes.WithCluster(reply), now);
        }
    }

    /// <summary>Gives a final reply to the request's callback, or else to its client.</summary>
    /// <param name="now">As in <see cref="Complete"/>.</param>
    public void Deliver(PendingRequest<TClient> request, KvReply reply, MonotonicTime? now)
    {
        table.EndJob(request.Request);
        request.MarkAnswered();
        if (request.OnReply is { } callback)
        {
            callback(reply, now);
        }
        else
        {
            Answer(request, KeyLocked.ToReleased(reply).FinalFor(request.Request));
        }
    }
}
