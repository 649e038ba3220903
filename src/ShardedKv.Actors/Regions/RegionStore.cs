using Akka.Actor;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Regions;

/// <summary>A region as a typed door, for whoever uses the store in its process.</summary>
/// <param name="usual">The deadline of requests that bring none.</param>
internal sealed class RegionStore(IActorRef region, ActorSystem system, TimeSpan usual) : IKvStore
{
    private static readonly TimeSpan DeadlineMax = TimeSpan.FromDays(1);

    /// <summary>The region answers by the deadline; silence beyond this means that its actor system has ended meanwhile.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        var within = deadline ?? usual;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(within, TimeSpan.Zero, nameof(deadline));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(within, DeadlineMax, nameof(deadline));
        return cancellation.IsCancellationRequested ? Task.FromCanceled<KvReply>(cancellation)
            : system.WhenTerminated.IsCompleted
                ? Task.FromResult<KvReply>(new Unavailable("the actor system of this store has terminated"))
            : AnsweredAsync(request, within, cancellation);
    }

    private async Task<KvReply> AnsweredAsync(KvRequest request, TimeSpan within, CancellationToken cancellation)
    {
        // What callers do next may take long, or wait for another request: never on a thread that carries requests.
        var ask = new RegionAsk(request, within, RequestDoor.Actor, TaskCreationOptions.RunContinuationsAsynchronously);
        using (RequestThreads.Begin())
        {
            region.Tell(ask, ActorRefs.NoSender);
        }

        try
        {
            return await ask.WaitAsync(region, within + SilenceMax, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return request.IsWrite
                ? new OutcomeUnknown(
                    "the region did not answer; the write may or may not have been applied").FinalFor(request)
                : new Unavailable("the region did not answer");
        }
    }
}
