using System.Diagnostics;
using Akka.Event;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Access;

/// <summary>Another process has changed what a job relies on, so the job begins again.</summary>
internal sealed class JobTakenOverException() : Exception("Its stored state has changed.");

/// <summary>Keeps a job running in the background: the indexer, a projection or a queue of reminders.</summary>
/// <param name="job">Begins a sentence in the log, such as "The projection 'sales'".</param>
internal sealed class JobLoop(string job, ILoggingAdapter log)
{
    /// <summary>An outage is logged when it has lasted this long, and then at this interval.</summary>
    private static readonly TimeSpan OutageWarningAfter = TimeSpan.FromSeconds(30);

    private static readonly RetryPolicy AfterFailure = new()
    {
        PauseMin = TimeSpan.FromMilliseconds(250),
        FirstPauseMax = TimeSpan.FromMilliseconds(500),
        PauseMax = TimeSpan.FromSeconds(30),
    };

    /// <summary>Whether the cause is an outage or another member's takeover, and not the job itself.</summary>
    public static bool IsInterruption(Exception failure) =>
        failure is JobTakenOverException or KvUnavailableException or KvOutcomeUnknownException
            or KvPersistenceException { IsTemporary: true } or LockException { Reply: not Rejected };

    /// <summary>Waits for a lock, works while it holds it, and releases it.</summary>
    /// <param name="work">Its token is also cancelled when the lock is lost.</param>
    public static async Task HoldAsync(
        IKvStore store, Key key, Func<CancellationToken, Task> work, CancellationToken stop)
    {
        var held = await store.LockAsync(key, PersistenceKeys.JobLockLifetime, stop).ConfigureAwait(false);
        held.RenewsWithOthers = true;
        await using var releasing = held.ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, held.Lost);
        await work(end.Token).ConfigureAwait(false);
    }

    /// <summary>Makes attempts until it is stopped. They hold no lock during a pause, so a member without the fault can
    /// take over.</summary>
    /// <param name="attempt">Calls its argument when it makes progress, after which the pauses are short again.</param>
    public async Task RepeatAsync(Func<Action, Task> attempt, CancellationToken stop)
    {
        var (restarts, failures) = (new RetryLoop(RetryPolicy.Restart), new RetryLoop(AfterFailure));
        long? outageSince = null;
        while (!stop.IsCancellationRequested)
        {
            var (pauses, began) = (restarts, Stopwatch.GetTimestamp());
            try
            {
                await attempt(() => (failures, outageSince) = (new RetryLoop(AfterFailure), null)).ConfigureAwait(false);
                continue;
            }
            catch (Exception end) when (end is OperationCanceledException or JobTakenOverException)
            {
                log.Debug("{0} has stopped on this member: {1}", job, end.Message);
            }
            catch (LockException refused) when (refused.Reply is ReadOnly { NodeRefusesWrites: true })
            {
                // Another process does the job, unless a recovery makes this node a voter.
                pauses = failures;
            }
            catch (Exception outage) when (IsInterruption(outage))
            {
                if (Stopwatch.GetElapsedTime(outageSince ??= Stopwatch.GetTimestamp()) >= OutageWarningAfter)
                {
                    outageSince = null;
                    log.Warning("{0} cannot run on this member now, and will try again. {1}", job, outage.Message);
                }
            }
            catch (Exception failure)
            {
                // A failure after a long run is a new one.
                var isNew = Stopwatch.GetElapsedTime(began) > AfterFailure.PauseMax;
                pauses = failures = isNew ? new RetryLoop(AfterFailure) : failures;
                log.Error(failure, "{0} has failed, and will try again.", job);
            }

            await pauses.PauseAsync(null, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
