using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ShardedKv.Core.Wire;

namespace ShardedKv.Http.Calls;

/// <summary>What a <see cref="BatchedCall"/> would have got as a request of its own. In the response, each is a
/// Protocol Buffers message behind its length (4 bytes, big-endian). They come as they are ready, in any order.
/// </summary>
/// <param name="Place">Of the call in the request, from 0.</param>
/// <param name="Status">The HTTP status, or 0 if nothing was done and the call has to be sent by itself.</param>
/// <param name="Body">A value or a problem document.</param>
internal readonly record struct CallAnswer(int Place, int Status = 0, ReadOnlyMemory<byte> Body = default)
{
    private const int LengthBytes = sizeof(int);

    /// <summary>Far more than a value or a problem document takes.</summary>
    private const int BytesMax = 64 * 1024;

    /// <summary>The ETag; 0 if there is none.</summary>
    public long Revision { get; init; }

    public string? SessionToken { get; init; }

    /// <summary>0 if the key does not expire.</summary>
    public long ExpiresInMilliseconds { get; init; }

    public long RetryAfterSeconds { get; init; }

    /// <summary>Takes the next answer off the bytes that have arrived.</summary>
    /// <returns>False if it has not arrived whole.</returns>
    /// <exception cref="CoreFormatException">The bytes are no answer.</exception>
    public static bool TryRead(ref ReadOnlySequence<byte> arrived, out CallAnswer answer)
    {
        answer = default;
        var head = new SequenceReader<byte>(arrived);
        if (!head.TryReadBigEndian(out int length))
        {
            return false;
        }

        if (length is < 0 or > BytesMax)
        {
            throw new CoreFormatException($"an answer cannot have {length} bytes");
        }

        if (head.Remaining < length)
        {
            return false;
        }

        answer = Read(arrived.Slice(LengthBytes, length).ToArray());
        arrived = arrived.Slice(LengthBytes + length);
        return true;
    }

    public void Write(IBufferWriter<byte> output)
    {
        var token = Encoding.ASCII.GetBytes(SessionToken ?? "");
        var size = WireWriter.SizeOfNumber(Place) + WireWriter.SizeOfNumber(Status) + WireWriter.SizeOfBytes(Body.Length)
            + WireWriter.SizeOfNumber(Revision) + WireWriter.SizeOfBytes(token.Length)
            + WireWriter.SizeOfNumber(ExpiresInMilliseconds) + WireWriter.SizeOfNumber(RetryAfterSeconds);
        var frame = output.GetSpan(LengthBytes + size);
        BinaryPrimitives.WriteInt32BigEndian(frame, size);
        var writer = new WireWriter(frame.Slice(LengthBytes, size));
        writer.Number(1, Place);
        writer.Number(2, Status);
        writer.Bytes(3, Body.Span);
        writer.Number(4, Revision);
        writer.Bytes(5, token);
        writer.Number(6, ExpiresInMilliseconds);
        writer.Number(7, RetryAfterSeconds);
        output.Advance(LengthBytes + size);
    }

    private static CallAnswer Read(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var longest = (long)Core.Requests.ExpiryBounds.Max.TotalMilliseconds;
        return new(int.CreateSaturating(fields.Number(1)), int.CreateSaturating(fields.Number(2)), fields.Bytes(3))
        {
            Revision = fields.Number(4),
            SessionToken = fields.Has(5) ? Encoding.ASCII.GetString(fields.Bytes(5).Span) : null,
            ExpiresInMilliseconds = Math.Clamp(fields.Number(6), 0, longest),
            RetryAfterSeconds = Math.Clamp(fields.Number(7), 0, int.MaxValue),
        };
    }
}
