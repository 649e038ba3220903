using System.Buffers;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Peers;

/// <summary>A batch as a connection has read it.</summary>
internal static class ReceivedBatch
{
    private const int HandledHereBytesMax = 64 * 1024;

    /// <summary>Takes the whole batches off the start of <paramref name="buffer"/>. Their receivers run only when all
    /// are handed on, so each of them answers several batches with one write and one frame.</summary>
    /// <param name="bytesMax">The limit for one batch.</param>
    public static void HandOnAll(Delivery delivery, ref ReadOnlySequence<byte> buffer, int bytesMax)
    {
        using var stretch = buffer.Length <= HandledHereBytesMax ? RequestThreads.Begin() : default;
        var rest = buffer;
        while (LinkFrames.TryRead(ref rest, bytesMax, out var kind, out var body) && kind == LinkFrameKind.Batch)
        {
            HandOn(delivery, body);
            buffer = rest;
        }
    }

    /// <summary>The receiver goes on with it on this thread, unless that takes long: what comes behind a large value is for others.</summary>
    private static void HandOn(Delivery delivery, ReadOnlySequence<byte> batch)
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
