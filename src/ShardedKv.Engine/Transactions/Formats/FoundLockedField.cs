using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Transactions;

/// <summary>Encodes <see cref="RetriedRead.FoundLockedAt"/> as a field of <c>RequestMessage</c> in log.proto. The field
/// is never logged, and a replica that does not know it skips it, so it needs no feature level.</summary>
internal static class FoundLockedField
{
    private const int Number = 15;

    /// <param name="read">An encoded read without the field.</param>
    public static byte[] AddTo(ReadOnlySpan<byte> read, LogTime time)
    {
        var bytes = new byte[read.Length + WireWriter.SizeOfNumber(time.UnixMilliseconds + 1)];
        var writer = new WireWriter(bytes);
        writer.Raw(read);
        writer.Number(Number, time.UnixMilliseconds + 1);
        return bytes;
    }

    /// <returns>The time, or null if the read does not have the field.</returns>
    public static LogTime? Of(ReadOnlyMemory<byte> read)
    {
        var reader = new WireReader(read);
        return reader.TrySeek(Number, out var type) ? new LogTime(reader.ReadNumber(type) - 1) : null;
    }
}
