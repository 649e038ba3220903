using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Serialization;

/// <summary>Tagged requests and replies as they go between actor systems (DoorTagged in door.proto).</summary>
/// <remarks>Only the sender of a request deserializes its tag. The region passes the bytes back, because its process
/// may not have the tag's type.</remarks>
internal sealed class TaggedCodec(ExtendedActorSystem system)
{
    /// <summary>The field number and length of the inner message.</summary>
    private const int FieldHeadBytes = 6;

    /// <summary>Akka.NET's default serializer writes the type of an object, but not of a bare value: it would return a
    /// GUID as a string, and an enum as a number. So such a tag travels inside an object.</summary>
    private interface ITagBox
    {
        object Open();
    }

    /// <returns>A <see cref="TaggedRequest"/> or an <see cref="OversizedRequest"/>.</returns>
    public static object ReadRequest(byte[] bytes)
    {
        var tagged = Wire.DoorTagged.Parser.ParseFrom(bytes);
        var tag = new SerializedTag(tagged.TagSerializer, tagged.TagManifest, tagged.Tag);
        return DoorCodec.ReadRequest(tagged.Message.ToByteArray()) switch
        {
            KvRequest request => new TaggedRequest(request, tag),
            RegionRequest timed => new TaggedRequest(timed.Request, tag) { Deadline = timed.Deadline },
            var oversized => (OversizedRequest)oversized with { Tag = tag },
        };
    }

    public TaggedReply ReadReply(byte[] bytes)
    {
        var tagged = Wire.DoorTagged.Parser.ParseFrom(bytes);
        var tag = system.Serialization.Deserialize(tagged.Tag.ToByteArray(), tagged.TagSerializer, tagged.TagManifest);
        return new TaggedReply(DoorCodec.ReadReply(tagged.Message.ToByteArray()), (tag as ITagBox)?.Open() ?? tag);
    }

    /// <param name="room">The bytes that the message may have.</param>
    public byte[] Write(TaggedRequest tagged, long room) => Write(tagged.Tag, room, left => tagged.Deadline is { } time
        ? DoorCodec.Write(new RegionRequest(tagged.Request, time), left)
        : DoorCodec.Write(tagged.Request, left));

    /// <inheritdoc cref="Write(TaggedRequest, long)"/>
    public byte[] Write(TaggedReply tagged, long room) =>
        Write(tagged.Tag, room, left => DoorCodec.Write(tagged.Reply, left));

    private byte[] Write(object tag, long room, Func<long, byte[]> writeMessage)
    {
        var (serializer, manifest, bytes) = tag as SerializedTag ?? Serialize(tag);
        var tagged = new Wire.DoorTagged { TagSerializer = serializer, TagManifest = manifest, Tag = bytes };
        tagged.Message = UnsafeByteOperations.UnsafeWrap(writeMessage(room - tagged.CalculateSize() - FieldHeadBytes));
        return tagged.ToByteArray();
    }

    private SerializedTag Serialize(object tag)
    {
        var serializer = system.Serialization.FindSerializerFor(tag);
        if (serializer is NewtonSoftJsonSerializer && tag is ValueType)
        {
            tag = tag is Key key
                ? new KeyBox(key.Memory.ToArray())
                : Activator.CreateInstance(typeof(TagBox<>).MakeGenericType(tag.GetType()), tag)!;
            serializer = system.Serialization.FindSerializerFor(tag);
        }

        return new SerializedTag(
            serializer.Identifier,
            Akka.Serialization.Serialization.ManifestFor(serializer, tag),
            UnsafeByteOperations.UnsafeWrap(system.Serialization.Serialize(tag)));
    }

    private sealed record SerializedTag(int Serializer, string Manifest, ByteString Bytes);

    private sealed record TagBox<T>(T Value) : ITagBox
        where T : struct
    {
        public object Open() => Value;
    }

    private sealed record KeyBox(byte[] Bytes) : ITagBox
    {
        public object Open() => Bytes.Length == 0 ? default : Key.Of(Bytes);
    }
}
