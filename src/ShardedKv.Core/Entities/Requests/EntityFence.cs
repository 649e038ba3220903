using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Entities;

/// <summary>Names the life of an entity that an actor has recovered. The actor sends it with every event, snapshot and
/// deletion, and the shard refuses them once the entity has been erased, imported or restored.</summary>
/// <remarks>A restore brings back earlier lives, so the life alone would not do. Revisions are never issued twice, also
/// across restores, so no later recovery gets the same fence.
/// <para>The head's revision would be a simpler fence. But it changes with every write, so an actor could not save a
/// snapshot beside its next event, nor go on after a save whose outcome is unknown.</para></remarks>
/// <param name="Life">The entity's life. If the actor found no entity, it is the life that its first write begins.
/// </param>
/// <param name="SeenAt">The shard's revision at the recovery.</param>
/// <param name="Highest">The highest sequence number that the actor knows to be stored. It is null as long as the
/// actor knows of no head.</param>
internal readonly record struct EntityFence(long Life, Revision SeenAt, long? Highest)
{
    public const int Bytes = 3 * sizeof(long);

    /// <exception cref="CoreFormatException">The bytes are no fence.</exception>
    public static EntityFence Decode(ReadOnlySpan<byte> bytes) => bytes.Length == Bytes
        ? new(
            BinaryPrimitives.ReadInt64BigEndian(bytes),
            new Revision(BinaryPrimitives.ReadInt64BigEndian(bytes[sizeof(long)..])),
            BinaryPrimitives.ReadInt64BigEndian(bytes[^sizeof(long)..]) is >= 0 and var highest ? highest : null)
        : throw new CoreFormatException($"a fence must have {Bytes} bytes, but this one has {bytes.Length}");

    /// <param name="head">Null if the entity does not exist.</param>
    /// <param name="rewoundAt">The shard's revision when a restore or a recovery last replaced its entities.</param>
    public bool Admits(EntityHead? head, Revision rewoundAt) => SeenAt >= rewoundAt
        && (head is { } stored ? stored.Life == Life && stored.Highest >= (Highest ?? 0) : Highest is null);

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        Write(bytes);
        return bytes;
    }

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64BigEndian(bytes, Life);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], SeenAt.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[^sizeof(long)..], Highest ?? -1);
    }
}

/// <summary>Holds if the key is a head that exists, and that the fence admits. Deletions compare it in their
/// transactions.</summary>
internal sealed record IfFence(EntityFence Fence) : Condition;
