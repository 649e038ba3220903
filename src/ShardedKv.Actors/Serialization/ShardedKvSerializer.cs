using System.Buffers.Binary;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Drivers;

namespace ShardedKv.Actors.Serialization;

/// <summary>
/// What this product puts on Akka's wire and into Akka's journals, under short stable manifests. A manifest is never reused; a
/// new format gets a new one, and readers learn it a release before writers use it.
/// </summary>
internal sealed class ShardedKvSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const string HelloManifest = "H1";
    private const string FragmentManifest = "F1";
    private const string CreditManifest = "C1";
    private const string EventManifest = "E1";
    private const string RequestManifest = "Q1";
    private const string ReplyManifest = "R1";
    private const string TaggedRequestManifest = "TQ1";
    private const string TaggedReplyManifest = "TR1";

    private readonly TaggedCodec _tagged = new(system);
    private readonly long _frameRoom = RemotingFrames.RoomIn(system) ?? long.MaxValue;

    // link, number, index, count
    private const int FragmentHeader = 8 + 8 + 4 + 4;

    /// <inheritdoc />
    public override int Identifier => 7301;

    /// <inheritdoc />
    public override string Manifest(object o) => o switch
    {
        PeerWire.Fragment => FragmentManifest,
        ReplicaEvent => EventManifest,
        PeerWire.Credit => CreditManifest,
        PeerWire.Hello => HelloManifest,
        KvRequest or RegionRequest => RequestManifest,
        KvReply => ReplyManifest,
        TaggedRequest => TaggedRequestManifest,
        TaggedReply => TaggedReplyManifest,
        _ => throw new ArgumentException($"{o.GetType()} is not one of this serializer's types", nameof(o)),
    };

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => obj switch
    {
        PeerWire.Fragment fragment => Write(fragment),
        ReplicaEvent replicaEvent => ReplicaEventCodec.Encode(replicaEvent),
        PeerWire.Credit credit => Write(credit),
        PeerWire.Hello hello => HelloCodec.Write(hello).ToByteArray(),
        KvRequest request => DoorCodec.Write(request, Room),
        RegionRequest request => DoorCodec.Write(request, Room),
        KvReply reply => DoorCodec.Write(reply, Room),
        TaggedRequest request => _tagged.Write(request, Room),
        TaggedReply reply => _tagged.Write(reply, Room),
        _ => throw new ArgumentException($"{obj.GetType()} is not one of this serializer's types", nameof(obj)),
    };

    /// <inheritdoc />
    /// <exception cref="System.Runtime.Serialization.SerializationException">Unknown manifest or broken bytes.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return manifest switch
            {
                FragmentManifest => ReadFragment(bytes),
                EventManifest => ReplicaEventCodec.Decode(bytes),
                CreditManifest => ReadCredit(bytes),
                HelloManifest => HelloCodec.Read(Peers.Wire.Hello.Parser.ParseFrom(bytes)),
                RequestManifest => DoorCodec.ReadRequest(bytes),
                ReplyManifest => DoorCodec.ReadReply(bytes),
                TaggedRequestManifest => TaggedCodec.ReadRequest(bytes),
                TaggedReplyManifest => _tagged.ReadReply(bytes),
                _ => throw new System.Runtime.Serialization.SerializationException(
                    $"manifest '{manifest}' is not known to this version of ShardedKv.Actors"),
            };
        }
        catch (Exception broken) when (broken is ArgumentException or InvalidProtocolBufferException or PeerProtocolException or CoreFormatException)
        {
            throw new System.Runtime.Serialization.SerializationException(
                $"cannot deserialize a message with manifest '{manifest}'", broken);
        }
    }

    private long Room => RemotingFrames.AreWritten ? _frameRoom : long.MaxValue;

    private static byte[] Write(PeerWire.Fragment fragment)
    {
        var bytes = new byte[FragmentHeader + fragment.Bytes.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, fragment.Link);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), fragment.Number);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(16), fragment.Index);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(20), fragment.Count);
        fragment.Bytes.CopyTo(bytes.AsMemory(FragmentHeader));
        return bytes;
    }

    private static PeerWire.Fragment ReadFragment(byte[] bytes) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(bytes),
        BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(8)),
        BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(16)),
        BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(20)),
        bytes.AsMemory(FragmentHeader));

    private static byte[] Write(PeerWire.Credit credit)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, credit.Link);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), credit.Number);
        return bytes;
    }

    private static PeerWire.Credit ReadCredit(byte[] bytes) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(bytes), BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(8)));
}
