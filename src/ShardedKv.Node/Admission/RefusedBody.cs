using System.Net.Sockets;

namespace ShardedKv.Node.Admission;

/// <summary>Discards the rest of a refused request's body, on a connection that is about to be closed.</summary>
/// <remarks>
/// Most clients read the response only after they have sent the whole body, and closing the socket before that would
/// give them a reset instead of the 503. Kestrel would discard the body too, but with one system call for every 4 KiB.
/// In a flood of large puts, that work fills the thread pool's queue, and every other request waits behind it.
/// </remarks>
internal static class RefusedBody
{
    /// <summary>A body up to this size is left to Kestrel.</summary>
    public const int SmallBytesMax = 16 * 1024;

    private const int ReadsInTurn = 16;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(30);

    /// <summary>All connections share it, because nobody reads what is written to it.</summary>
    private static readonly byte[] Discarded = new byte[1024 * 1024];

    /// <summary>Ends when the client closes the connection, falls silent, or has had its time.</summary>
    public static async Task DiscardAsync(Socket socket)
    {
        // Linux drops the bytes without copying them.
        var flags = OperatingSystem.IsLinux() ? SocketFlags.Truncated : SocketFlags.None;
        var began = TimeProvider.System.GetTimestamp();
        using var silence = new CancellationTokenSource();
        try
        {
            for (var reads = 1; TimeProvider.System.GetElapsedTime(began) < TimeMax; reads++)
            {
                silence.CancelAfter(SilenceMax);
                if (await socket.ReceiveAsync(Discarded, flags, silence.Token).ConfigureAwait(false) == 0)
                {
                    return;
                }

                // Other requests get this thread too, however fast the client sends.
                if (reads % ReadsInTurn == 0)
                {
                    await Task.Yield();
                }
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // There is nothing more to discard.
        }
    }
}
