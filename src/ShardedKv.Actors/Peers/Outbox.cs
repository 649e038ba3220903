using Google.Protobuf;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Routing;
using ShardedKv.Raft;
using Batch = ShardedKv.Actors.Peers.Wire.Batch;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// What waits to be sent to one node, in lanes, cut into batches: heartbeats and votes first and whether or not there is room, then all
/// else in the order of arrival, and bulk in the room that is left. Pure: no clock, no actor.
/// </summary>
/// <remarks>Raft messages are encoded into one pooled buffer as their batch leaves: values of 1 MiB would otherwise each take memory that the system has to find and clear, at several
/// times the cost of the copy.</remarks>
/// <param name="replies">The node's account for large replies; null: one of its own.</param>
internal sealed class Outbox(PeerSettings settings, RepliesInTransit? replies = null)
{
    /// <summary>Bytes of other links' items that may wait for this peer.</summary>
    public const int RelayedBytesMax = 32 * 1024 * 1024;

    // Keys, lengths and numbers around an item's bytes.
    private const int ItemOverhead = 32;

    // What a message has beside its entries, and an entry beside its payload, mostly.
    private const int MessageOverhead = 256;
    private const int EntryOverhead = 16;

    // Batches without bulk while some waits; then one item of it goes, so that a link that is always full ends no transfer.
    private const int PassedOverMax = 8;

    private readonly RepliesInTransit _replies = replies ?? NodeMemory.Default().Replies;
    private readonly BatchBuffer _encoded = new();
    private readonly Queue<SendRaft> _urgent = new();
    private readonly BoundedQueue _waiting = new(settings.QueueBytesMax, ItemOverhead);
    private readonly BoundedQueue _bulk = new(settings.BulkQueueBytesMax, ItemOverhead);
    private readonly BoundedQueue _relayed = new(RelayedBytesMax, ItemOverhead);
    private bool _isRelayedFirst;
    private int _passedOver;
    private long _replyBytes;

    /// <summary>False: the queue is full and the message is dropped.</summary>
    public bool TryAdd(SendRaft raft)
    {
        if (raft.Message is AppendEntries { Entries.IsEmpty: false } or AppendEntries { ChecksForGap: true })
        {
            return _waiting.TryAdd(raft, BytesOf(raft.Message), isReserved: true);
        }

        if (_urgent.Count >= settings.QueueBytesMax / 1024)
        {
            return false;
        }

        _urgent.Enqueue(raft);
        return true;
    }

    /// <summary>False: the queue is full and the request has to be answered Busy.</summary>
    public bool TryAdd(GroupId group, in ReplicaRequest request) => _waiting.TryAdd(
        new RequestItem
        {
            Group = (uint)group.Value,
            Correlation = (ulong)request.Correlation.Value,
            Read = request.IsRead,
            Body = UnsafeByteOperations.UnsafeWrap(request.Body),
            Parent = request.Parent ?? "",
            SenderReplica = request.SenderTerm?.Voter.Value ?? 0,
            SenderTerm = request.SenderTerm?.Term.Value ?? 0,
        },
        request.Body.Length);

    /// <summary>False: the queue is full and the answer is dropped; its region asks again under the same sequence.</summary>
    public bool TryAdd(in RequestReply reply)
    {
        if (!RepliesInTransit.IsCounted(reply.Reply))
        {
            return TryEncode(reply);
        }

        _replies.Release(reply.Reply);
        var mayDrop = RepliesInTransit.MayDrop(reply.Reply);
        return ((!mayDrop || _replyBytes < _replies.PeerBytesMax) && TryEncode(reply))
            || (mayDrop && TryEncode(reply with { Reply = RepliesInTransit.NoRoom }));
    }

    public bool TryAdd(PeerMessageKind kind, ReadOnlyMemory<byte> body) =>
        _waiting.TryAdd(new NodeItem { Kind = (uint)kind, Body = UnsafeByteOperations.UnsafeWrap(body) }, body.Length, isReserved: true);

    /// <summary>False: the queue is full and they are dropped; the reads then go to their replicas.</summary>
    public bool TryAdd(TermChecks checks) =>
        checks.Write() is var item && _waiting.TryAdd(item, item.CalculateSize(), isReserved: true);

    /// <summary>Relayed. False: its queue is full and it is dropped.</summary>
    public bool TryAdd(LinkItem relayed) => _relayed.TryAdd(relayed, relayed.CalculateSize());

    /// <summary>Bulk. False: its queue is full and it is dropped; who fetches asks again.</summary>
    public bool TryAdd(SendSnapshot snapshot)
    {
        var item = SnapshotItemCodec.Write(snapshot);
        return _bulk.TryAdd(item, SnapshotItemCodec.BytesOf(item));
    }

    /// <summary>False: its queue is full and it is dropped; the sender asks again.</summary>
    public bool TryAdd(HandOffEnvelope handOff)
    {
        var item = new HandOffItem
        {
            From = (uint)handOff.From.Value,
            To = (uint)handOff.To.Value,
            Message = UnsafeByteOperations.UnsafeWrap(handOff.Body),
        };
        return (handOff.IsBulk ? _bulk : _waiting).TryAdd(item, handOff.Body.Length);
    }

    /// <summary>The next batch, or null when nothing waits that there is room for.</summary>
    /// <param name="room">Bytes that the way to the peer takes now.</param>
    /// <param name="bulkRoom">Of them, what bulk may use.</param>
    /// <returns>The batch, which holds until the next call, and about how many bytes it has.</returns>
    public (Batch Batch, int Bytes)? Next(long room = long.MaxValue, long bulkRoom = long.MaxValue)
    {
        _encoded.Clear();
        var batch = new Batch();
        var bytes = 0;
        while (bytes < settings.BatchBytes && _urgent.TryDequeue(out var urgent))
        {
            Put(batch, urgent);
            bytes += batch.Raft[^1].Message.Length + ItemOverhead;
        }

        // This node's own items and those that it relays take turns to go first, so that neither starves the other.
        _isRelayedFirst = !_isRelayedFirst;
        bytes = Add(_isRelayedFirst ? _relayed : _waiting, batch, bytes, room);
        bytes = Add(_isRelayedFirst ? _waiting : _relayed, batch, bytes, room);

        bytes = AddBulk(batch, bytes, bulkRoom);
        return bytes == 0 ? null : (batch, bytes);
    }

    /// <summary>The way to the peer is new: what waited was meant for a former life of it.</summary>
    /// <returns>The requests that still waited, for the caller to answer.</returns>
    public List<Correlation> Reset()
    {
        var requests = new List<Correlation>();
        foreach (var item in _waiting.Items.Concat(_bulk.Items))
        {
            Release(item as ReplyItem);
            if (item is RequestItem request)
            {
                requests.Add(new Correlation((long)request.Correlation));
            }
        }

        _encoded.Clear();
        _urgent.Clear();
        _waiting.Clear();
        _bulk.Clear();
        _relayed.Clear();
        return requests;
    }

    /// <returns>About as many as it takes.</returns>
    private static int BytesOf(Message message)
    {
        var bytes = MessageOverhead;
        if (message is AppendEntries append)
        {
            foreach (var entry in append.Entries)
            {
                bytes += EntryOverhead + entry.Payload.Length;
            }
        }

        return bytes;
    }

    private bool TryEncode(in RequestReply reply)
    {
        var body = UnsafeByteOperations.UnsafeWrap(ReplyCodec.Encode(reply.Reply));
        var item = new ReplyItem { Correlation = (ulong)reply.Correlation.Value, Body = body };

        // What a scan shows is as large as many values, and waits as they do not.
        if (!(reply.Reply is Scanned ? _bulk : _waiting).TryAdd(item, body.Length))
        {
            return false;
        }

        // The encoded copy takes the reply's place in the node's memory.
        _replyBytes += body.Length > RepliesInTransit.UncountedBytesMax ? body.Length : 0;
        return _replies.TryHold(item, body.Length, mayDrop: false);
    }

    private void Release(ReplyItem? reply)
    {
        if (reply?.Body.Length > RepliesInTransit.UncountedBytesMax)
        {
            _replyBytes -= reply.Body.Length;
            _replies.Release(reply);
        }
    }

    private void Put(Batch batch, object waiting)
    {
        switch (waiting)
        {
            case SendRaft raft:
                _encoded.Reserve(BytesOf(raft.Message));
                MessageCodec.Write(raft.Message, _encoded);
                var item = new RaftItem { Group = (uint)raft.Group.Value, Message = UnsafeByteOperations.UnsafeWrap(_encoded.Take()) };
                foreach (var entry in raft.Traced)
                {
                    item.Traced.Add(new Wire.TracedEntry { Index = (ulong)entry.Index.Value, Parent = entry.Parent });
                }

                batch.Raft.Add(item);
                break;
            case RequestItem request:
                batch.Requests.Add(request);
                break;
            case ReplyItem reply:
                batch.Replies.Add(reply);
                Release(reply);
                break;
            case TermChecksItem checks:
                batch.TermChecks.Add(checks);
                break;
            case LinkItem relayed:
                batch.Links.Add(relayed);
                break;
            case NodeItem node:
                batch.Node.Add(node);
                break;
            case SnapshotItem snapshot:
                batch.Snapshots.Add(snapshot);
                break;
            case HandOffItem handOff:
                batch.HandOffs.Add(handOff);
                break;
            default:
                throw new InvalidOperationException($"a batch cannot contain a {waiting.GetType().Name}");
        }
    }

    private int Add(BoundedQueue queue, Batch batch, int bytes, long room)
    {
        while (bytes < settings.BatchBytes && bytes < room && queue.TryTake(out var next, out var nextBytes))
        {
            Put(batch, next);
            bytes += nextBytes;
        }

        return bytes;
    }

    private int AddBulk(Batch batch, int bytes, long room)
    {
        var isFull = _waiting.Count > 0;
        var yields = isFull && _passedOver < PassedOverMax;
        _passedOver = _bulk.Count > 0 && yields ? _passedOver + 1 : 0;
        var (itemsMax, bytesMax) = yields ? (0, 0) : isFull ? (1, int.MaxValue) : (int.MaxValue, settings.BatchBytes);
        for (var items = 0; items < itemsMax && bytes < bytesMax && bytes < room; items++)
        {
            if (!_bulk.TryTake(out var next, out var nextBytes))
            {
                break;
            }

            Put(batch, next);
            bytes += nextBytes;
        }

        return bytes;
    }
}
