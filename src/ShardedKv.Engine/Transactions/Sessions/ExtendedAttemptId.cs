using System.Buffers.Binary;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Encodes extra time in an attempt's ID, so that the shards wait longer than usual before they have the
/// attempt aborted.</summary>
/// <remarks>Only the coordinator knows how many shards are still to be locked, and how far away they are. The ID
/// carries that time to every shard and into its store. It affects only when a leader searches for unfinished
/// transactions, never what an entry does, so an older release can treat it as an ordinary ID.</remarks>
internal static class ExtendedAttemptId
{
    public const int SecondsMax = 3_600;

    /// <summary>Marks an ID that carries extra time. It begins with the UUID version 8, which no random ID
    /// has.</summary>
    private const uint Mark = 0x8A71_8E57;

    private const int MarkAt = 6;
    private const int SecondsAt = 10;

    /// <returns>An id that keeps 80 bits of a hash of <paramref name="unique"/>, or that id itself if the time is less
    /// than a second.</returns>
    public static Guid IdFor(Guid unique, TimeSpan extra)
    {
        var seconds = (ushort)Math.Clamp(extra.TotalSeconds, 0, SecondsMax);
        if (seconds == 0)
        {
            return unique;
        }

        var bytes = SessionStamp.StepId(unique, step: 0).Value.ToByteArray(bigEndian: true);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(MarkAt), Mark);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(SecondsAt), seconds);
        return new Guid(bytes, bigEndian: true);
    }

    /// <returns>Zero for an ordinary id.</returns>
    public static long ExtraMillisecondsOf(Guid attempt)
    {
        Span<byte> bytes = stackalloc byte[16];
        return attempt.TryWriteBytes(bytes, bigEndian: true, out _)
            && BinaryPrimitives.ReadUInt32BigEndian(bytes[MarkAt..]) == Mark
                ? 1_000L * Math.Min((int)BinaryPrimitives.ReadUInt16BigEndian(bytes[SecondsAt..]), SecondsMax)
                : 0;
    }
}
