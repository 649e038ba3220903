using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Projections;

/// <summary>One caller's wait for a projection. If its time runs out, it says why.</summary>
internal sealed class ProjectionWaits(
    KvProjections projections, JournalAccess journal, string name, TimeSpan timeout, CancellationToken cancellation)
{
    private static readonly RetryPolicy Polling = new() { PauseMax = TimeSpan.FromMilliseconds(100) };

    private string _reason = "The store has not answered, or has not yet given the newest events their offsets.";

    public Task ForAllAsync(bool includesRebuild) => LimitAsync(async end =>
    {
        var (rows, stored) = await projections.FindAsync(name, end).ConfigureAwait(false);
        var last = await projections.LastOffsetAsync(rows).ConfigureAwait(false);
        for (var polls = new RetryLoop(Polling);
            (includesRebuild && IsRebuilding(stored.Row))
                || !await rows.HasPassedAsync(last, stored, journal.Keys).ConfigureAwait(false);
            (rows, stored) = await projections.FindAsync(name, end).ConfigureAwait(false))
        {
            await ExplainAsync(rows, stored, $" of {last}").ConfigureAwait(false);
            await polls.PauseAsync(null, end).ConfigureAwait(false);
        }
    });

    public Task ForEventAsync(EntityKeys entity, long sequenceNr) => LimitAsync(async end =>
    {
        var (rows, stored) = await projections.FindAsync(name, end).ConfigureAwait(false);
        var wait = new EventWait(rows, journal.Keys, entity, sequenceNr);

        // The watch begins first, so that it is in place when the event has its offset.
        var signal = new ChangeSignal(rows.Store, KeyRange.Only(rows.Keys.Signal(wait.SliceIn(stored))));
        var starting = signal.WaitAsync();
        await wait.BeginAsync((await journal.OpenAsync().ConfigureAwait(false)).Interest).ConfigureAwait(false);
        await starting.ConfigureAwait(false);
        Task<ImmutableArray<KeyChange>>? changed = null;
        for (var polled = Task.Delay(Polling.PauseMax / 2, end); !await wait.IsOverAsync(stored).ConfigureAwait(false);)
        {
            // Nothing signals a change of the projection's row, or a commit below the feature level.
            changed ??= signal.WaitAsync();
            var first = await Task.WhenAny(changed, polled).ConfigureAwait(false);
            await first.ConfigureAwait(false);
            if (first == changed && (await changed.ConfigureAwait(false)).Any(wait.IsEndedBy))
            {
                return;
            }

            changed = first == changed ? null : changed;
            if (polled.IsCompleted)
            {
                (_, stored) = await projections.FindAsync(name, end).ConfigureAwait(false);
                await ExplainAsync(rows, stored, "").ConfigureAwait(false);
                polled = Task.Delay(Polling.PauseMax, end);
            }
        }
    });

    /// <exception cref="KvPersistenceException">The last rebuild was cancelled.</exception>
    private bool IsRebuilding(ProjectionRow row) => !row.WasCancelled
        ? row.Next is not null || row.IsCopying
        : throw new KvPersistenceException(
            $"The rebuild of '{name}' was cancelled, by a call or by a rollback. The old read model is still in use.");

    private async Task ExplainAsync(ProjectionRows rows, StoredProjection stored, string goal)
    {
        var status = await projections.ProgressAsync(name, rows, stored).ConfigureAwait(false);
        _reason = status.Error ?? (status.IsPaused ? "It is paused."
            : $"It is at offset {status.Offset}{goal}"
            + (status.Version > projections.DefinitionOf(name)?.Version
                ? $", and only members with version {status.Version} run it."
                : status.RebuiltPercent is { } percent ? $", and its rebuild is at {percent} %." : "."));
    }

    private async Task LimitAsync(Func<CancellationToken, Task> wait)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var span = CallSpans.Begin("wait", name, CallSpans.Current);
        end.CancelAfter(timeout);
        try
        {
            await wait(end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            var late = new TimeoutException($"The projection '{name}' has not caught up in time. {_reason}");
            span.Fails(late);
            throw late;
        }
        catch (Exception failure) when (span.Fails(failure))
        {
            throw;
        }
        finally
        {
            // This ends a watch that is still waiting.
            await end.CancelAsync().ConfigureAwait(false);
        }
    }
}
