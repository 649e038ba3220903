using System.Buffers;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Peers;

/// <summary>Parses the batches that a connection has read, and passes them to <see cref="Delivery"/>.</summary>
internal static class ReceivedBatch
{
    private const int HandledHereBytesMax = 64 * 1024;

    /// <summary>
    /// Delivers the complete batches at the start of <paramref name="buffer"/>, and removes them from it. If the buffer
    /// is small, their receivers run only after all are delivered, so that each answers several batches with one write
    /// and one frame.
    /// </summary>
    /// <param name="bytesMax">The limit for one batch.</param>
    public static void DispatchAll(Delivery delivery, ref ReadOnlySequence<byte> buffer, int bytesMax)
    {
        using var stretch = buffer.Length <= HandledHereBytesMax ? RequestThreads.Begin() : default;
        var rest = buffer;
        while (LinkFrames.TryRead(ref rest, bytesMax, out var kind, out var body) && kind == LinkFrameKind.Batch)
        {
            Dispatch(delivery, body);
            buffer = rest;
        }
    }

    /// <summary>
    /// Delivers one batch. The receivers of a small batch run on this thread. Those of a large batch do not, because
    /// they would delay the frames behind it.
    /// </summary>
    private static void Dispatch(Delivery delivery, ReadOnlySequence<byte> batch)
    {
        using var stretch = batch.Length <= HandledHereBytesMax ? RequestThreads.Begin() : default;
        delivery.Dispatch(Parse(batch));
    }

    /// <summary>
    /// Parses a batch from contiguous memory. The parser would copy a value that spans several segments twice, each
    /// time into newly allocated memory.
    /// </summary>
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
