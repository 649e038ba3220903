using System.Buffers;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Peers;

/// <summary>A batch as a connection has read it.</summary>
internal static class ReceivedBatch
{
    private const int HandledHereBytesMax = 64 * 1024;

    /// <summary>The receiver goes on with it on this thread, unless that takes long: what comes behind a large value is for others.</summary>
    public static void HandOn(Delivery delivery, ReadOnlySequence<byte> batch)
    {
        using var stretch = batch.Length <= HandledHereBytesMax ? RequestThreads.Begin() : default;
        delivery.HandOn(Parse(batch));
    }

    /// <summary>In one piece: of a value that lies in several the parser would make two copies, and both in new memory.</summary>
    private static Batch Parse(ReadOnlySequence<byte> batch)
    {
        if (batch.IsSingleSegment)
        {
            return Batch.Parser.ParseFrom(batch);
        }

        var length = (int)batch.Length;
        var whole = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            batch.CopyTo(whole);
            return Batch.Parser.ParseFrom(whole, 0, length);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(whole);
        }
    }
}
