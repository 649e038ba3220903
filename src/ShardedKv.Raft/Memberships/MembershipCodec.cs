using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Memberships;

/// <summary>Encodes and decodes the payload of an <see cref="EntryKind.Membership"/> entry.</summary>
/// <remarks>
/// The payload is a version byte followed by the voters, the outgoing voters and the learners, each as a count and that
/// many replica IDs. Counts and IDs are varints. Each membership has exactly one encoding.
/// </remarks>
internal static class MembershipCodec
{
    private const byte Version = 1;

    public static byte[] Encode(Membership membership)
    {
        ArgumentNullException.ThrowIfNull(membership);
        var output = new ArrayBufferWriter<byte>(16);
        output.WriteByte(Version);
        output.WriteMembership(membership);
        return output.WrittenSpan.ToArray();
    }

    /// <exception cref="MessageFormatException">The version is unknown, or the bytes are truncated, too long or not a
    /// valid membership.</exception>
    public static Membership Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new MessageReader(bytes);
        var version = input.ReadByte();
        if (version != Version)
        {
            throw new MessageFormatException(
                $"membership format version {version} is not supported; only version {Version} is");
        }

        var membership = ReadMembership(ref input);
        input.End();
        return membership;
    }

    internal static void WriteMembership(this IBufferWriter<byte> output, Membership membership)
    {
        WriteReplicas(output, membership.Voters);
        WriteReplicas(output, membership.Outgoing);
        WriteReplicas(output, membership.Learners);
    }

    internal static Membership ReadMembership(ref MessageReader input)
    {
        var voters = ReadReplicas(ref input);
        var outgoing = ReadReplicas(ref input);
        var learners = ReadReplicas(ref input);
        try
        {
            return new Membership(voters, outgoing, learners);
        }
        catch (ArgumentException wrong)
        {
            throw new MessageFormatException($"the bytes are not a valid membership: {wrong.Message}", wrong);
        }
    }

    private static void WriteReplicas(IBufferWriter<byte> output, ImmutableArray<ReplicaId> replicas)
    {
        output.WriteVarint(replicas.Length);
        foreach (var replica in replicas)
        {
            output.WriteVarint(replica.Value);
        }
    }

    private static ImmutableArray<ReplicaId> ReadReplicas(ref MessageReader input)
    {
        var count = input.ReadVarint();
        if (count > input.BytesLeft)
        {
            throw new MessageFormatException($"{count} replicas do not fit in {input.BytesLeft} bytes");
        }

        var replicas = new ReplicaId[count];
        for (var i = 0; i < replicas.Length; i++)
        {
            replicas[i] = new ReplicaId(input.ReadVarint());
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(replicas);
    }
}
