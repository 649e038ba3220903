using Akka.Event;
using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Projections;

/// <summary>Makes the highest version that any member has the one that runs. Of the members with one version, the one
/// that holds their presence lock does this.</summary>
/// <remarks>A newer version takes over at once. An older one waits until that lock of the stored version has been free
/// for a while, so a rollback needs no call, and a restart is no rollback.</remarks>
internal sealed class VersionKeeper(StartedProjection started, ProjectionRows rows, ILoggingAdapter log)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private readonly KvProjection _own = started.Definition;

    /// <summary>Runs while this member holds the presence lock, which the store's cancellation says.</summary>
    public async Task RunAsync()
    {
        while (await started.ReadAsync(rows).ConfigureAwait(false) is { } stored)
        {
            await (stored.Row.Version > _own.Version ? WaitForRollbackAsync(stored)
                : stored.Row.Version < _own.Version && _own.ObstacleIn(stored.Row) is null ? TakeOverAsync(stored)
                : rows.WaitForChangeAsync(stored)).ConfigureAwait(false);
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
}
