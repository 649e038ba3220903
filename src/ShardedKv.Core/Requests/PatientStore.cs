namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Asks through elections and short outages, which must not end what takes many requests.</summary>
internal static class PatientStore
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <param name="request">Done again it changes nothing.</param>
    /// <returns>What settles it; or, after a minute, the last reply.</returns>
    public static async Task<KvReply> AskPatientlyAsync(this IKvStore store, KvRequest request, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        var pause = TimeSpan.FromMilliseconds(10);
        while (true)
        {
            var reply = await store.AskAsync(request, null, cancellation).ConfigureAwait(false);
            if (!reply.MaySendAgain || TimeProvider.System.GetElapsedTime(began) > Patience)
            {
                return reply;
            }

            await Task.Delay(pause, cancellation).ConfigureAwait(false);
            pause = pause * 2 < PauseMax ? pause * 2 : PauseMax;
        }
    }
}
