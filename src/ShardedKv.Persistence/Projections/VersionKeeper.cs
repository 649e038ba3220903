using Akka.Event;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Projections;

/// <summary>Makes the highest version that any member has the one that runs. Of the members with one version, the one
/// that holds their presence lock does this.</summary>
/// <remarks>A newer version takes over at once. An older one waits until that lock of the stored version has been free
/// for a while, so a rollback needs no call, and a restart is no rollback.</remarks>
internal sealed class VersionKeeper(StartedProjection started, ProjectionRows rows, JobLoop loop, ILoggingAdapter log)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How often the holders of the last release's locks are asked to let go, and the pause before each time.
    /// </summary>
    private const int RequestsMax = 4;

    private static readonly TimeSpan RequestInterval = TimeSpan.FromSeconds(1);

    private readonly KvProjection _own = started.Definition;

    /// <summary>Runs while this member holds the presence lock, which the store's cancellation says.</summary>
    public async Task RunAsync()
    {
        while (await started.ReadAsync(rows).ConfigureAwait(false) is { } stored)
        {
            await (stored.Row.Version > _own.Version ? WaitForRollbackAsync(stored)
                : _own.Version == 0 || _own.ObstacleIn(stored.Row) is not null ? rows.WaitForChangeAsync(stored)
                : LeadAsync(stored)).ConfigureAwait(false);
        }
    }

    private async Task WaitForRollbackAsync(StoredProjection stored)
    {
        DateTimeOffset? absentSince = null;
        while ((await rows.ReadAsync().ConfigureAwait(false))?.Revision == stored.Revision)
        {
            var now = (await IStoreInternals.Of(rows.Store.Store).GetTimeAsync().ConfigureAwait(false))?.Earliest;
            var isPresent = await rows.IsPresentAsync(stored.Row.Version).ConfigureAwait(false);
            absentSince = isPresent ? null : absentSince ?? now;
            if (now - absentSince >= _own.TakesOverAfter)
            {
                await TakeOverAsync(stored).ConfigureAwait(false);
                return;
            }

            await Task.Delay(LookInterval, rows.Store.Cancellation).ConfigureAwait(false);
        }
    }

    private async Task TakeOverAsync(StoredProjection stored)
    {
        if (await rows.ChangeAsync(stored, state => ProjectionChanges.TakenOver(state, _own.Version))
            .ConfigureAwait(false))
        {
            log.Info(
                "Version {0} of the projection '{1}' takes over from version {2}.",
                _own.Version, _own.Name, stored.Row.Version);
        }
    }

    /// <summary>Release 779c931f knows no versions. Its members are kept out by holding their locks, which needs no new
    /// format, and ends by itself with a rollback.</summary>
    private async Task LeadAsync(StoredProjection first)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(rows.Store.Cancellation);
        var missing = Math.Max(first.Row.Slices, _own.Slices);
        Task[] holding = [.. Enumerable.Range(0, missing).Select(slice => loop.RepeatAsync(
            _ => JobLoop.HoldAsync(rows.Store.Store, rows.Keys.Lock(slice, version: 0), HoldAsync, end.Token),
            end.Token))];
        var asking = AskForLocksAsync(() => Volatile.Read(ref missing) > 0, end.Token);
        try
        {
            for (var stored = first; stored?.Row.Version <= _own.Version && _own.ObstacleIn(stored.Row) is null;
                stored = await started.ReadAsync(rows).ConfigureAwait(false))
            {
                await (stored.Row.Version < _own.Version ? TakeOverAsync(stored) : rows.WaitForChangeAsync(stored))
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll([asking, .. holding]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task HoldAsync(CancellationToken held)
        {
            Interlocked.Decrement(ref missing);
            return Task.Delay(Timeout.Infinite, held);
        }
    }

    /// <summary>A member releases its locks when the projection's row is written, and then waits behind this one.
    /// </summary>
    private async Task AskForLocksAsync(Func<bool> isWaiting, CancellationToken stop)
    {
        var own = rows with { Store = rows.Store with { Cancellation = stop } };
        for (var requests = 0; requests < RequestsMax; requests++)
        {
            await Task.Delay(RequestInterval, stop).ConfigureAwait(false);
            if (!isWaiting() || await own.ReadAsync().ConfigureAwait(false) is not { } stored)
            {
                return;
            }

            await own.ReplaceAsync(stored, stored.Row).ConfigureAwait(false);
        }
    }
}
