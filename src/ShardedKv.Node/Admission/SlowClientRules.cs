namespace ShardedKv.Node.Admission;

/// <summary>A request that waits for its client. The times are those of <see cref="ClientPace"/>.</summary>
/// <param name="Bytes">The memory that it holds.</param>
internal readonly record struct WaitingRequest<T>(T Request, long Bytes, long Lag, long SilentFor);

/// <summary>Decides which slow clients are disconnected.</summary>
internal static class SlowClientRules
{
    public const long SlowMilliseconds = 2_000;
    public const long StalledMilliseconds = 5_000;

    /// <summary>Kestrel gives a client more time the more it has received, so one that stops can stay for hours.
    /// </summary>
    public const long GoneMilliseconds = 300_000;

    /// <summary>
    /// While nobody is short of anything, clients may be as slow as they like. Otherwise stalled ones go, and slow ones
    /// keep a share. It goes to those that began first, so that some of them finish however many there are.
    /// </summary>
    /// <param name="isShort">Other clients wait or are refused.</param>
    /// <param name="slowBytesMax">That share.</param>
    public static IEnumerable<T> ToDisconnect<T>(IEnumerable<WaitingRequest<T>> waiting, bool isShort, long slowBytesMax)
    {
        var slowBytes = 0L;
        foreach (var request in waiting.Where(request => request.Lag >= SlowMilliseconds)
            .OrderByDescending(request => request.Lag))
        {
            var isStalled = request.SilentFor >= (isShort ? StalledMilliseconds : GoneMilliseconds);
            if (isStalled || (isShort && request.Bytes > 0 && slowBytes + request.Bytes > slowBytesMax))
            {
                yield return request.Request;
            }
            else
            {
                slowBytes += request.Bytes;
            }
        }
    }
}
