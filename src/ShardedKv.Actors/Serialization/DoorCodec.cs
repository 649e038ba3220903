using Google.Protobuf;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Actors.Serialization;

/// <summary>To a region, in place of a request that was too long for a message between the two actor systems.</summary>
/// <param name="Bytes">That it had.</param>
/// <param name="Room">Of a message.</param>
internal sealed record OversizedRequest(long Bytes, long Room)
{
    /// <summary>The tag of a <see cref="TaggedRequest"/>; null for any other.</summary>
    public object? Tag { get; init; }

    public Rejected Answer => new(
        RejectReason.ValueBounds,
        $"the request has {Bytes} bytes, but a message between these actor systems is limited to {Room}: "
        + $"{DoorCodec.Remedy}");
}

/// <summary>Requests and answers as they go between an application's own actor systems (door.proto). What is too long for a message is replaced by what says so: Akka.Remote would drop
/// it, and whoever asked would hear nothing.</summary>
internal static class DoorCodec
{
    public const string Remedy =
        "send the request to the region of this actor system's own node or client, "
        + $"whose links carry values of any size, or raise {ClassicTransport.FrameSizePath} on both sides";

    /// <param name="room">Bytes that the message may have.</param>
    /// <exception cref="ArgumentOutOfRangeException">A restore, which goes to a region of this actor system only.</exception>
    public static byte[] Write(KvRequest request, long room) => Write(request, new Wire.DoorRequest(), room);

    /// <inheritdoc cref="Write(KvRequest, long)"/>
    public static byte[] Write(RegionRequest request, long room) =>
        Write(request.Request, new Wire.DoorRequest { DeadlineMs = (ulong)Math.Max(1, request.Deadline.TotalMilliseconds), Door = (uint)request.Door }, room);

    /// <returns>A <see cref="KvRequest"/>, a <see cref="RegionRequest"/> or an <see cref="OversizedRequest"/>.</returns>
    /// <exception cref="Core.Wire.CoreFormatException">Not a request, or a kind that this program does not
    /// know.</exception>
    public static object ReadRequest(byte[] bytes)
    {
        var message = Wire.DoorRequest.Parser.ParseFrom(bytes);
        if (message.LeftOut > 0)
        {
            return new OversizedRequest((long)message.LeftOut, (long)message.Room);
        }

        var request = RequestCodec.Decode(message.Request.Memory);
        if (request is KvWrite write && !message.Id.IsEmpty)
        {
            request = write with { Id = new RequestId(new Guid(message.Id.Span, bigEndian: true)) };
        }

        return message.DeadlineMs == 0 ? request
            : new RegionRequest(request, TimeSpan.FromMilliseconds(message.DeadlineMs)) { Door = (RequestDoor)message.Door };
    }

    /// <inheritdoc cref="Write(KvRequest, long)"/>
    public static byte[] Write(KvReply reply, long room)
    {
        var bytes = Encode(reply);
        if (bytes.Length <= room)
        {
            return bytes;
        }

        var why = $"but the reply has {bytes.Length} bytes, and a message between these actor systems is limited "
            + $"to {room}: {Remedy}";
        return Encode(reply switch
        {
            Scanned scanned => (KvReply?)Beginning(scanned, bytes.Length - room) ?? new Rejected(RejectReason.ValueBounds, $"the next key was found, {why}"),
            LookedUp page => (KvReply?)Beginning(page, bytes.Length - room)
                ?? new Rejected(RejectReason.ValueBounds, $"the next value was found, {why}"),
            Found => new Rejected(RejectReason.ValueBounds, $"the value was found, {why}"),
            TransactionDone { Replies: var many } when many.All(one => one is Found or NotFound) => new Rejected(RejectReason.ValueBounds, $"the keys were read, {why}"),
            ManyAnswered { Replies: var many } when many.Any(one => one is Found or NotFound) => new Rejected(RejectReason.ValueBounds, $"the keys were read, {why}"),
            Watched => new Rejected(RejectReason.ValueBounds, $"changes were found, {why}"),

            // A retry would be applied twice without an id, and get the same answer with one.
            ManyAnswered => new OutcomeUnknown($"the puts were answered, {why}") { IsUnsafeToRetry = true },
            Replaced or BatchDone or TransactionDone =>
                new OutcomeUnknown($"the write was applied, {why}") { IsUnsafeToRetry = true },
            _ => new OutcomeUnknown($"the request was answered, {why}") { IsUnsafeToRetry = true },
        });
    }

    /// <exception cref="Core.Wire.CoreFormatException">Not a reply, or a kind that this program does not
    /// know.</exception>
    public static KvReply ReadReply(byte[] bytes)
    {
        var message = Wire.DoorReply.Parser.ParseFrom(bytes);
        if (message.OtherCluster.Length > 0)
        {
            return new Rejected(RejectReason.OtherCluster, message.OtherCluster);
        }

        var reply = ReplyCodec.Decode(message.Reply.Memory);
        return reply.Mark is { } mark && !message.Cluster.IsEmpty
            ? reply with { Mark = mark with { Cluster = new ClusterId(new Guid(message.Cluster.Span, bigEndian: true)) } }
            : reply;
    }

    /// <summary>A scan's answer may always have fewer rows, and says where the next one goes on.</summary>
    /// <param name="excess">Bytes that it has too many.</param>
    /// <returns>Null: not even one row fits.</returns>
    private static Scanned? Beginning(Scanned scanned, long excess)
    {
        const int nextHead = 4;
        var rows = scanned.Rows;
        var taken = rows.Length;
        for (; taken > 0 && excess + rows[taken - 1].Key.Memory.Length + nextHead > 0; taken--)
        {
            excess -= rows[taken - 1].Key.Memory.Length + rows[taken - 1].Value.Length;
        }

        return taken == 0 ? null : scanned with { Rows = rows[..taken], Count = taken, Next = rows[taken - 1].Key };
    }

    /// <inheritdoc cref="Beginning(Scanned, long)"/>
    private static LookedUp? Beginning(LookedUp page, long excess) =>
        Beginning(new Scanned(page.Rows, 0, null), excess) is { } shorter
            ? page with { Rows = shorter.Rows, Next = shorter.Next }
            : null;

    private static byte[] Write(KvRequest request, Wire.DoorRequest message, long room)
    {
        message.Request = UnsafeByteOperations.UnsafeWrap(RequestCodec.Encode(request));
        if (request is KvWrite { Id: { } id })
        {
            message.Id = IdOf(id.Value);
        }

        var size = message.CalculateSize();
        return size <= room ? message.ToByteArray() : new Wire.DoorRequest { LeftOut = (ulong)size, Room = (ulong)room }.ToByteArray();
    }

    // No shard tells a token of another cluster, so replies between nodes have no number for it.
    private static byte[] Encode(KvReply reply) => reply is Rejected { Reason: RejectReason.OtherCluster } refused
        ? new Wire.DoorReply { OtherCluster = refused.Detail }.ToByteArray()
        : new Wire.DoorReply
        {
            Reply = UnsafeByteOperations.UnsafeWrap(ReplyCodec.Encode(reply)),
            Cluster = reply.Mark?.Cluster is { } cluster ? IdOf(cluster.Value) : ByteString.Empty,
        }.ToByteArray();

    private static ByteString IdOf(Guid id) => UnsafeByteOperations.UnsafeWrap(id.ToByteArray(bigEndian: true));
}
