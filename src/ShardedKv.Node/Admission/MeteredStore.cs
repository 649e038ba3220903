using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Node.Admission;

/// <summary>The store as one HTTP request uses it: each reply is charged to the request until the next is asked for.
/// </summary>
/// <param name="usualDeadline">Of a request that names none.</param>
internal sealed class MeteredStore(IKvStore store, RequestMemory memory, TimeSpan usualDeadline) : IKvStore
{
    private static readonly Busy NoRoom = new(TimeSpan.FromSeconds(1));

    public async Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        memory.ReleaseReply();
        if ((memory.MustBeUrgent && !request.Type.Has(RequestTraits.Urgent))
            || (WaitsForLock(request) && !memory.TryStayLong())
            || (MemoryCosts.ReturnsValues(request)
                && !await memory.WaitForReplyAsync(MemoryCosts.WriteReply).ConfigureAwait(false)))
        {
            return NoRoom;
        }

        var began = TimeProvider.System.GetTimestamp();
        var time = RequestAdmission.TimeLeft(deadline ?? usualDeadline, memory.Waited);
        var (reply, cost) = await TryAskAsync(request, time, request.IsWrite, cancellation).ConfigureAwait(false);
        if (reply is not null)
        {
            return reply;
        }

        // The reply is not kept while the request waits for room. It is read again.
        if (!await memory.WaitForReplyAsync(cost).ConfigureAwait(false))
        {
            return NoRoom;
        }

        time = RequestAdmission.TimeLeft(time, TimeProvider.System.GetElapsedTime(began));
        return (await TryAskAsync(request, time, mustKeep: false, cancellation).ConfigureAwait(false)).Reply ?? NoRoom;
    }

    private static bool WaitsForLock(KvRequest request) => request.IsWrite && request.Type.Has(RequestTraits.Waits);

    /// <returns>No reply if there is no room for it.</returns>
    private async ValueTask<(KvReply? Reply, long Cost)> TryAskAsync(
        KvRequest request, TimeSpan deadline, bool mustKeep, CancellationToken cancellation)
    {
        var asked = WaitsForLock(request)
            ? AskUntilLeavingAsync(request, deadline, cancellation)
            : store.AskAsync(request, deadline, cancellation);
        var reply = await asked.ConfigureAwait(false);
        if (reply is LockHeld)
        {
            memory.NoteLockHolder();
        }

        var cost = MemoryCosts.OfReply(reply);
        if (cost <= MemoryCosts.Covered)
        {
            memory.ReleaseReply();
        }
        else if (mustKeep)
        {
            memory.HoldReply(cost);
        }

        return (memory.TryHoldReply(cost) ? reply : null, cost);
    }

    /// <summary>A waiter would hold up the node's stop, and then lose its connection without an answer.</summary>
    private async Task<KvReply> AskUntilLeavingAsync(
        KvRequest request, TimeSpan deadline, CancellationToken cancellation)
    {
        if (memory.Leaving.IsCancellationRequested)
        {
            return new Unavailable("the node is stopping");
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, memory.Leaving);
        try
        {
            return await store.AskAsync(request, deadline, ending.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new OutcomeUnknown(
                "The node is stopping. To go on waiting, send the same request to another node.");
        }
    }
}
