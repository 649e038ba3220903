using Akka.Actor;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Actors.Regions;

/// <summary>Implements the store's interface on top of a region, for callers in the same process.</summary>
/// <param name="usual">The default deadline, for requests that specify none.</param>
/// <param name="readiness">Null for a region without a node.</param>
internal sealed class RegionStore(
    RegionPartitions region, ActorSystem system, TimeSpan usual, ClusterClock clock,
    IReportsReadiness? readiness = null)
    : IServesBlockingCalls, IStoreInternals
{
    private static readonly TimeSpan DeadlineMax = TimeSpan.FromDays(1);

    public TimeSpan Deadline => usual;

    /// <summary>Gives the feature level that the node knows, or null if it knows none.</summary>
    public Func<int?> Level { get; init; } = () => null;

    public KvStore View => field ??= new KvStore(this, ViewOptions.Default);

    public bool RetriesUntilDeadline => !region.Direct.MayBeInterrupted;

    public bool IsRegion => true;

    public IReportsReadiness? Readiness => readiness;

    public Task<TimeBounds?> GetTimeAsync() => clock.GetTimeAsync();

    public Task<int?> GetLevelAsync(CancellationToken cancellation) => Task.FromResult(Level());

    public KvReply? TryReadAtOnce(Get request) =>
        system.WhenTerminated.IsCompleted ? null : region.Direct.TryReadAtOnce(request);

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(request);
        var within = deadline ?? usual;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(within, TimeSpan.Zero, nameof(deadline));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(within, DeadlineMax, nameof(deadline));
        return cancellation.IsCancellationRequested ? Task.FromCanceled<KvReply>(cancellation)
            : system.WhenTerminated.IsCompleted
                ? Task.FromResult<KvReply>(new Unavailable("the actor system of this store has terminated"))
            : BlockingCall.Current is { } call ? AnsweredInAsync(call, request, within, cancellation)
            : AnsweredAsync(request, within, cancellation);
    }

    // A caller's continuation may take long or wait for another request, so it must not run on a request thread.
    private Task<KvReply> AnsweredAsync(KvRequest request, TimeSpan within, CancellationToken cancellation) =>
        region.AskAsync(
            request, within, RequestDoor.Actor, TaskCreationOptions.RunContinuationsAsynchronously, cancellation);

    /// <summary>Runs a request for a caller that blocks its thread. The inbox needs the thread pool for cancellation
    /// and for its timeout, so the caller's thread handles both itself.</summary>
    private async Task<KvReply> AnsweredInAsync(
        BlockingCall call, KvRequest request, TimeSpan within, CancellationToken cancellation)
    {
        var answer = call.Update(() =>
        {
            // The caller has nothing else to do, so it runs the region even if the pool is busy.
            using var stretch = RequestThreads.BeginBeforeBlocking();
            return AnsweredAsync(request, within, CancellationToken.None);
        });
        try
        {
            return await answer.WaitAsync(within + RegionInbox.SilenceMax, call, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return RegionAsk.ReplyAfterSilence(request);
        }
    }
}
