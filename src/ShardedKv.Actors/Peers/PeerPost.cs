using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Peers;

/// <summary>What goes to a peer, from everybody here: into the outbox, and from there on the way. What arrives while a flush is due, or while the way is busy, joins the next batch, so
/// batches grow with the load and no timer waits. For the link's actor alone.</summary>
/// <param name="link">The link's actor.</param>
internal sealed class PeerPost(PeerLinkOptions options, PeerWays ways, IActorRef link, ILoggingAdapter log)
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(100);

    private readonly Outbox _outbox = new(options.Settings, options.Replies);
    private readonly ActionRunnable _flushLater = new(() => link.Tell(FlushNow.Instance));
    private bool _flushDue;

    /// <param name="trust">How much of the peer is heard: one whose replicas are not gets no requests.</param>
    /// <returns>False: it is not for a peer.</returns>
    public bool TryTake(object message, PeerTrust trust)
    {
        var isUp = ways.Current is not null;
        switch (message)
        {
            case SendRaft raft:
                SendIf(isUp && _outbox.TryAdd(raft));
                return true;
            case TermChecks checks:
                SendIf(isUp && _outbox.TryAdd(checks));
                return true;
            case SendRequest request:
                Forward(request, isUp && trust == PeerTrust.All);
                return true;
            case Replies replies:
                Answer(replies);
                return true;
            case SendSnapshot snapshot:
                SendIf(isUp && _outbox.TryAdd(snapshot));
                return true;
            case HandOffEnvelope handOff:
                SendIf(isUp && _outbox.TryAdd(handOff));
                return true;
            case PeerMessage peerMessage:
                SendIf(isUp && _outbox.TryAdd(peerMessage.Kind, peerMessage.Body));
                return true;
            case FlushNow:
                _flushDue = false;
                Send();
                return true;
            case WayIsFree:
                (ways.Direct as PeerConnection)?.Resume();
                Send();
                return true;
            default:
                return false;
        }
    }

    /// <summary>Passes on an item of another link.</summary>
    public void Relay(RelayHop hop) => SendIf(!(hop.IsFromClient && options.IsClient) && _outbox.TryAdd(hop.Item));

    public void Send()
    {
        while (ways.Current is { IsBusy: false } way && _outbox.Next(way.Room, way.BulkRoom) is { } next)
        {
            way.Send(next.Batch, next.Bytes);
        }
    }

    /// <summary>The peer's end is new or gone: what waits is answered by nobody there.</summary>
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
            SendIf(true);
        }
        else
        {
            Refuse(request, new Busy(BusyPause));
        }
    }

    private void Refuse(SendRequest request, KvReply reply) => options.Region.Tell(new Replies([new RequestReply(request.Request.Correlation, reply)]));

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

        SendIf(true);
    }

    private void SendIf(bool isAdded)
    {
        if (isAdded && !_flushDue)
        {
            _flushDue = true;
            if (ThreadPool.PendingWorkItemCount > 0)
            {
                // The node is busy: who has waited before will have more for the peer, and what is sent together costs both ends less.
                RequestThreads.RunLater(_flushLater);
            }
            else
            {
                link.Tell(FlushNow.Instance);
            }
        }
    }

    /// <summary>To the link itself, behind what stands in its mailbox.</summary>
    private sealed class FlushNow
    {
        public static readonly FlushNow Instance = new();
    }
}
