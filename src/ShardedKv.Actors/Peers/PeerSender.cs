using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Queues all outgoing messages for one peer in an <see cref="Outbox"/>, and writes them to the current transport in
/// batches. Only the link's actor may use it.
/// </summary>
/// <remarks>
/// A message that arrives while a flush is scheduled, or while the transport is busy, joins the next batch. Batches
/// therefore grow with the load, and no message waits for a timer.
/// </remarks>
/// <param name="link">The link's actor.</param>
internal sealed class PeerSender(PeerLinkOptions options, PeerTransports ways, IActorRef link, ILoggingAdapter log)
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(100);

    private readonly Outbox _outbox = new(options.Settings, options.Replies);
    private readonly ActionRunnable _flushLater = new(() => link.Tell(FlushNow.Instance));
    private bool _flushDue;

    /// <summary>Handles a message if it is outgoing traffic or a signal to flush.</summary>
    /// <param name="trust">How far the peer is trusted. Requests are sent only to a fully trusted peer.</param>
    /// <returns>False if the message is of any other kind, so that the caller must handle it.</returns>
    public bool TryHandle(object message, PeerTrust trust)
    {
        var isUp = ways.Current is not null;
        switch (message)
        {
            case SendRaft raft:
                ScheduleFlushIf(isUp && _outbox.TryAdd(raft));
                return true;
            case TermChecks checks:
                ScheduleFlushIf(isUp && _outbox.TryAdd(checks));
                return true;
            case SendRequest request:
                Forward(request, isUp && trust == PeerTrust.All);
                return true;
            case Replies replies:
                Answer(replies);
                return true;
            case SendSnapshot snapshot:
                ScheduleFlushIf(isUp && _outbox.TryAdd(snapshot));
                return true;
            case HandOffEnvelope handOff:
                ScheduleFlushIf(isUp && _outbox.TryAdd(handOff));
                return true;
            case PeerMessage peerMessage:
                ScheduleFlushIf(isUp && _outbox.TryAdd(peerMessage.Kind, peerMessage.Body));
                return true;
            case FlushNow:
                _flushDue = false;
                Send();
                return true;
            case TransportWritable:
                (ways.Direct as PeerConnection)?.Resume();
                Send();
                return true;
            default:
                return false;
        }
    }

    /// <summary>
    /// Queues an item that this node relays for another link. Items from one client node to another are dropped.
    /// </summary>
    public void Relay(RelayHop hop) =>
        ScheduleFlushIf(!(hop.IsFromClient && options.IsClient) && _outbox.TryAdd(hop.Item));

    public void Send()
    {
        while (ways.Current is { IsBusy: false } way
            && _outbox.Next(way.FreeCapacity, way.FreeBulkCapacity) is { } next)
        {
            way.Send(next.Batch, next.Bytes);
        }
    }

    /// <summary>Discards the outbox because the peer has restarted or is lost, and fails the queued requests.</summary>
    public void Reset()
    {
        var requests = _outbox.Reset();
        if (requests.Count > 0)
        {
            var reply = new Unavailable($"the connection to node {options.Peer} was lost");
            options.Region.Tell(new Replies(requests.ConvertAll(r => new RequestReply(r, reply))));
        }
    }

    private void Forward(SendRequest request, bool isHeard)
    {
        if (!isHeard)
        {
            Refuse(request, new Unavailable($"node {options.Peer} is not connected"));
        }
        else if (_outbox.TryAdd(request.Group, request.Request))
        {
            ScheduleFlushIf(true);
        }
        else
        {
            Refuse(request, new Busy(BusyPause));
        }
    }

    private void Refuse(SendRequest request, KvReply reply) =>
        options.Region.Tell(new Replies([new RequestReply(request.Request.Correlation, reply)]));

    private void Answer(Replies replies)
    {
        foreach (var reply in replies.Items)
        {
            if (!_outbox.TryAdd(reply))
            {
                log.Warning(
                    "The queue to {0} is full (sharded-kv.peer.queue-bytes-max); a reply was dropped, "
                    + "and its request will be retried",
                    options.Peer);
            }
        }

        ScheduleFlushIf(true);
    }

    private void ScheduleFlushIf(bool isAdded)
    {
        if (isAdded && !_flushDue)
        {
            _flushDue = true;
            if (ThreadPool.PendingWorkItemCount > 0)
            {
                // The node is busy, so the work that is already queued will probably add messages for this peer.
                // Flushing after that work makes a larger batch, which costs both ends less.
                RequestThreads.RunLater(_flushLater);
            }
            else
            {
                link.Tell(FlushNow.Instance);
            }
        }
    }

    /// <summary>Makes the link flush once it has handled the messages that are already in its mailbox.</summary>
    private sealed class FlushNow
    {
        public static readonly FlushNow Instance = new();
    }
}
