using Akka.Actor;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Hosting;

/// <summary>The store behind an actor that the application has registered as <see cref="ShardedKvRegion"/> itself, such
/// as a test double.</summary>
internal sealed class ActorStore(IActorRef region) : IKvStore
{
    /// <summary>A region answers by the deadline. Silence for this much longer means that it is gone.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    public async Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        object message = deadline is { } time ? new RegionRequest(request, time) : request;
        try
        {
            var timeout = (deadline ?? IStoreInternals.Of(this).Deadline) + SilenceMax;
            return await region.Ask<KvReply>(message, timeout, cancellation).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            var reason = $"the actor {region.Path} did not answer";
            return request.IsWrite ? new OutcomeUnknown(reason).FinalFor(request) : new Unavailable(reason);
        }
    }
}
