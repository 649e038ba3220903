using System.Buffers;
using ShardedKv.Node.Admission;

namespace ShardedKv.Node.Http;

/// <summary>Reads a body into one array of exactly its size; the array is the caller's to keep.</summary>
/// <remarks>
/// Only the server knows where a body ends. Over HTTP/2 no header has to announce one, and behind middleware that
/// decompresses requests, <c>Content-Length</c> is the length of other bytes.
/// </remarks>
internal static class RequestBody
{
    /// <returns>Null when the body is longer than <paramref name="bytesMax"/>; the rest is left unread.</returns>
    public static async ValueTask<byte[]?> ReadAsync(Exchange exchange, int bytesMax) =>
        await BeginAsync(exchange, bytesMax).ConfigureAwait(false) is { IsWhole: true, Bytes: var body } ? body : null;

    /// <returns>
    /// The whole body, or the beginning of a body that is longer than <paramref name="bytesMax"/>; the rest is left
    /// unread.
    /// </returns>
    /// <exception cref="NoMemoryException">The node has no memory for the body.</exception>
    /// <exception cref="InvalidOperationException">The application's middleware has consumed the body.</exception>
    public static async ValueTask<(byte[] Bytes, bool IsWhole)> BeginAsync(Exchange exchange, int bytesMax)
    {
        var announced = exchange.ContentLength;
        if (announced > bytesMax)
        {
            return ([], false);
        }

        var reader = exchange.RequestBody;
        var (body, filled) = (Array.Empty<byte>(), 0);
        while (true)
        {
            // The server throws when the client leaves before the body's end.
            var result = await reader.ReadAsync().ConfigureAwait(false);
            if (filled + result.Buffer.Length > bytesMax)
            {
                reader.AdvanceTo(result.Buffer.Start);
                return (body[..filled], false);
            }

            var needed = filled + (int)result.Buffer.Length;
            if (needed > body.Length)
            {
                var room = result.IsCompleted ? needed : RoomFor(needed, announced, bytesMax);
                try
                {
                    var lengthMax = result.IsCompleted ? needed : announced >= needed ? announced.Value : bytesMax;
                    await exchange.Memory.GrowBodyAsync(room, lengthMax).ConfigureAwait(false);
                }
                catch (NoMemoryException)
                {
                    reader.AdvanceTo(result.Buffer.End);
                    throw;
                }

                var larger = GC.AllocateUninitializedArray<byte>(room);
                body.AsSpan(0, filled).CopyTo(larger);
                body = larger;
            }

            result.Buffer.CopyTo(body.AsSpan(filled));
            filled = needed;
            reader.AdvanceTo(result.Buffer.End);
            if (result.IsCompleted)
            {
                await exchange.Memory.ReserveBodyAsync(filled).ConfigureAwait(false);
                return filled == 0 && announced > 0
                    ? throw new InvalidOperationException("Middleware has read the request's body and not rewound it.")
                    : (filled == body.Length ? body : body[..filled], true);
            }
        }
    }

    /// <summary>
    /// Memory grows with what has arrived, so that a client cannot reserve it by announcing a length.
    /// </summary>
    private static int RoomFor(int needed, long? announced, int bytesMax) =>
        (int)Math.Min(4L * needed, announced >= needed ? announced.Value : bytesMax);
}
