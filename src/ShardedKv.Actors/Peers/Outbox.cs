using Google.Protobuf;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using Batch = ShardedKv.Actors.Peers.Wire.Batch;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Queues the messages for one peer by priority, and assembles them into batches. It uses no clock and no actor.
/// </summary>
/// <remarks>
/// A batch begins with the urgent Raft messages, such as heartbeats and votes, which ignore flow control. Ordinary and
/// relayed items follow, each kind in order of arrival. Bulk items use the capacity that is left. Every queue is
/// bounded, and <c>TryAdd</c> returns false when one is full. <see cref="PeerSender"/> makes all calls, inside the
/// link's actor.
/// <para>Raft messages are encoded into one pooled buffer when their batch leaves. Otherwise each value of 1 MiB would
/// need new memory, and allocating and clearing that costs several times as much as the copy.</para>
/// </remarks>
/// <param name="replies">The node's memory budget for large replies. If it is null, the outbox uses a budget of its
/// own.</param>
internal sealed class Outbox(PeerSettings settings, RepliesInTransit? replies = null)
{
    /// <summary>The most bytes that may be queued for this peer on behalf of other links.</summary>
    public const int RelayedBytesMax = 32 * 1024 * 1024;

    // The estimated bytes of tags, lengths and numbers around an item's payload.
    private const int ItemOverhead = 32;

    // The usual bytes of a Raft message apart from its entries, and of an entry apart from its payload.
    private const int MessageOverhead = 256;
    private const int EntryOverhead = 16;

    // After a waiting bulk item has been left out of this many batches in a row, one is sent anyway. Otherwise a link
    // that is always full would starve a transfer.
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

    /// <summary>Queues a Raft message. It returns false and drops the message if the queue is full.</summary>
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

    /// <summary>
    /// Queues a request. It returns false if the queue is full, and the caller must then answer Busy.
    /// </summary>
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
        request.Body.Length,
        isReserved: request.IsUrgent);

    /// <summary>
    /// Queues a reply. It returns false and drops the reply if the queue is full. The requesting region then retries
    /// with the same sequence number.
    /// </summary>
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
        _waiting.TryAdd(
            new NodeItem { Kind = (uint)kind, Body = UnsafeByteOperations.UnsafeWrap(body) },
            body.Length, isReserved: true);

    /// <summary>
    /// Queues term checks. It returns false and drops them if the queue is full. The reads that they would confirm then
    /// go to their replicas.
    /// </summary>
    public bool TryAdd(TermChecks checks) =>
        checks.Write() is var item && _waiting.TryAdd(item, item.CalculateSize(), isReserved: true);

    /// <summary>
    /// Queues an item that this node relays. It returns false and drops the item if the queue is full.
    /// </summary>
    public bool TryAdd(LinkItem relayed) => _relayed.TryAdd(relayed, relayed.CalculateSize());

    /// <summary>
    /// Queues a step of a snapshot transfer as bulk. It returns false and drops the step if the queue is full. The
    /// fetching replica then asks again.
    /// </summary>
    public bool TryAdd(SendSnapshot snapshot)
    {
        var item = SnapshotItemCodec.Write(snapshot);
        return _bulk.TryAdd(item, SnapshotItemCodec.BytesOf(item));
    }

    /// <summary>
    /// Queues a hand-off message. It returns false and drops the message if the queue is full. The requesting group
    /// then asks again.
    /// </summary>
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

    /// <summary>Builds the next batch, or returns null if nothing can be sent now.</summary>
    /// <param name="room">The bytes that the transport accepts now.</param>
    /// <param name="bulkRoom">The part of <paramref name="room"/> that bulk traffic may use.</param>
    /// <returns>The batch and its approximate size. The batch is valid only until the next call.</returns>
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

    /// <summary>Discards everything that is queued. Call it when the peer has restarted or is lost.</summary>
    /// <returns>The requests that were still queued, which the caller must answer.</returns>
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

    /// <summary>Estimates the encoded size of a message in bytes.</summary>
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

        // A scan's reply can be as large as many values, so it is queued as bulk.
        if (!(reply.Reply is Scanned or LookedUp ? _bulk : _waiting).TryAdd(item, body.Length))
        {
            return false;
        }

        // The encoded copy replaces the reply in the node's memory budget.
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
                var item = new RaftItem
                {
                    Group = (uint)raft.Group.Value,
                    Message = UnsafeByteOperations.UnsafeWrap(_encoded.Take())
                };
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
