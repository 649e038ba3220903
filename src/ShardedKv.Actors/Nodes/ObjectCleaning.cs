using Akka.Event;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>Periodically deletes the unused parts of large values. A lock lets only one node clean at a time.</summary>
internal sealed class ObjectCleaning(IKvStore store, NodeCondition condition, NodeClock clock, ILoggingAdapter log)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <param name="ended">Completes when the node has stopped, which ends the loop.</param>
    public async Task RunAsync(Task ended)
    {
        var schedule = new CleaningSchedule(clock.Now);
        while (!await ended.EndsWithinAsync(CheckInterval).ConfigureAwait(false))
        {
            try
            {
                if (schedule.Next(condition.RefusesWrites, clock.Now) is { } pace)
                {
                    await CleanAsync(pace).ConfigureAwait(false);
                }
            }
            catch (Exception failure) when (
                failure is LockException or OperationCanceledException or ObjectDisposedException
                || ResourceShortage.IsCauseOf(failure))
            {
                log.Debug("Skipping the clean-up of unused parts of large values for now: {0}", failure.Message);
            }
        }
    }

    private async Task CleanAsync(CleaningPace pace)
    {
        // This eventual scan wakes no idle group, so a cluster without large values stays idle.
        var any = new Scan(ObjectKeys.Records) { Content = ScanContent.Keys, Limit = 1, Tier = ReadTier.Eventual };
        if (await store.AskAsync(any).ConfigureAwait(false) is not Scanned { Rows.IsEmpty: false }
            || await store.TryLockAsync(ObjectKeys.CleaningLock).ConfigureAwait(false) is not { } held)
        {
            return;
        }

        await using (held.ConfigureAwait(false))
        {
            if (await ObjectCleaner.RunAsync(store, held.Lost, pace).ConfigureAwait(false) is > 0 and var deleted)
            {
                log.Info("Deleted the parts of {0} large values that no key refers to any more", deleted);
            }
        }
    }
}
