using System.Collections.ObjectModel;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Projections;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Shows and repairs one projection.</summary>
internal sealed class ProjectionCalls(
    DataCall call, JournalBrowser journal, ProjectionRows rows, StoredProjection stored)
{
    private readonly ProjectionControl _control =
        new(rows, journal.Keys, ReadOnlyDictionary<string, StartedProjection>.Empty)
        {
            Whole = call.Unchecked,
            Seen = call.NumberOf(QueryNames.Revision),
        };

    private readonly string _name = $"projection '{rows.Keys.Name}'";

    private string ReadModel =>
        $"every key, and every collection's values, under the prefix {Quoted(stored.Row.ReadModelPrefix)}";

    public static async Task<ProjectionsDocument> ListAsync(DataCall call)
    {
        var journal = await JournalBrowser.OpenAsync(call.Store, call.JournalName()).ConfigureAwait(false);
        var found = journal is null
            ? []
            : await FirstAsync(journal, call[QueryNames.After], call.Limit + 1).ConfigureAwait(false);
        var next = found.Length > call.Limit ? found[^2].Name : null;
        return new() { Projections = [.. found.Take(call.Limit)], Next = next };
    }

    public static ValueTask<ProjectionDocument[]> FirstAsync(JournalBrowser journal, string? after, int count) =>
        journal.ProjectionsAsync(after).Take(count).Select(DocumentOf).ToArrayAsync();

    /// <summary>Finds the projection that the request names, and hands it to one of this class's methods.</summary>
    public static Func<DataCall, Task<T>> With<T>(Func<ProjectionCalls, Task<T>> answer) => async call =>
    {
        var journal = await call.JournalAsync().ConfigureAwait(false);
        var name = KvProjection.CheckedName(call[QueryNames.Name]!);
        var rows = new ProjectionRows(call.Store, new(journal.Keys.Name, name));
        var stored = await rows.ReadAsync().ConfigureAwait(false)
            ?? throw Missing($"The journal '{journal.Keys.Name}' has no projection named '{name}'.");
        try
        {
            return await answer(new(call, journal, rows, stored)).ConfigureAwait(false);
        }
        catch (InvalidOperationException refusal)
        {
            throw Refused(refusal.Message);
        }
    };

    public async Task<ProjectionDetailDocument> ShowAsync()
    {
        var status = await rows.StatusAsync(rows.Keys.Name, stored, journal.Keys).ConfigureAwait(false);
        var stops = await StopsAsync().ConfigureAwait(false);
        var skips = await new SkippedEvents(rows).ListAsync((call.NumberOf(QueryNames.From) ?? 1) - 1)
            .Take(call.Limit + 1).ToListAsync().ConfigureAwait(false);
        return new()
        {
            Status = DocumentOf(status),
            Tag = stored.Tag,
            ReadModelPrefix = stored.Row.ReadModelPrefix.Length > 0 ? stored.Row.ReadModelPrefix : null,
            Version = stored.Row.Version,
            Revision = stored.Stamp,
            Slices = stored.Row.Slices,
            Stops = stops.Count == 0 && status.Error is { } error ? [new() { Error = error }] : [.. stops],
            Skipped =
            [
                .. skips.Take(call.Limit).Select(skip => new FailedEventDocument
                {
                    Error = skip.Error,
                    Event = DocumentOf(skip.Event),
                    SkippedAt = PayloadText.TimeOf(skip.SkippedAt),
                }),
            ],
            Next = skips.Count > call.Limit ? skips[^1].Event.Offset : null,
        };
    }

    public Task<RepairDocument> PauseAsync() => DoneAsync(_control.PauseAsync(), $"The {_name} is paused.");

    public Task<RepairDocument> ResumeAsync() => DoneAsync(_control.ResumeAsync(), $"The {_name} has been resumed.");

    public async Task<RepairDocument> DismissWarningAsync()
    {
        var warning = (await rows.StatusAsync(rows.Keys.Name, stored, journal.Keys).ConfigureAwait(false)).Warning;
        return warning is null || (call[QueryNames.Warning] ?? warning) == warning
            ? await DoneAsync(_control.DismissWarningAsync(), $"The {_name} has no warning now.").ConfigureAwait(false)
            : throw Refused($"Nothing was changed, because the warning has changed meanwhile. It is now: {warning}");
    }

    public async Task<RepairDocument> SkipAsync()
    {
        var offset = call.NumberOf(QueryNames.OfEvent)!.Value;
        var stopped = (await StopsAsync().ConfigureAwait(false)).Select(stop => stop.Event).OfType<EventDocument>()
            .ToList();
        var failed = stopped.Find(one => one.Offset == offset) ?? throw Refused(stopped is [var other, ..]
            ? $"The {_name} is stopped by the event at offset {other.Offset}, and not by one at {offset}."
            : $"No event stops the {_name}.");
        var named = $"event {failed.SequenceNr} of {Quoted(failed.PersistenceId!)}";
        call.Confirm(
            $"The {_name} will go on without {named}, whose effects are then missing. A rebuild tries it again.");
        return await DoneAsync(_control.SkipAsync(offset), $"The {_name} leaves out {named}.").ConfigureAwait(false);
    }

    public async Task<RepairDocument> RebuildAsync()
    {
        await _control.CheckRebuildAsync(stored).ConfigureAwait(false);
        var hasReadModel = stored.Row.ReadModelPrefix.Length > 0;
        if (!hasReadModel && stored.Row.IsExactlyOnce)
        {
            throw Refused(
                $"The {_name} names no prefix of its read model, so its keys are not known, and events would count twice.");
        }

        if (hasReadModel)
        {
            await DemandReadModelAsync().ConfigureAwait(false);
        }

        call.Confirm(
            (!hasReadModel ? ""
                : await _control.RebuildsBesideAsync(stored).ConfigureAwait(false)
                ? $"The application will replace {ReadModel}. The old model serves until the new one is complete. "
                : $"The application will delete {ReadModel}. Readers see an incomplete model meanwhile. ")
            + $"The {_name} will handle all events again"
            + (stored.Row.IsExactlyOnce
                ? ". "
                : ", and repeat its effects outside the store unless its code recognizes replays. ")
            + (await HasLostEventsAsync().ConfigureAwait(false)
                ? "The journal has deleted or erased events for good, so the result may lack some of what it has now."
                : ""),
            stored.Stamp);
        return await DoneAsync(_control.RebuildAsync(), $"The {_name} is rebuilt as soon as a member runs it.")
            .ConfigureAwait(false);
    }

    public Task<RepairDocument> CancelRebuildAsync() =>
        DoneAsync(_control.CancelRebuildAsync(), $"The rebuild of the {_name} is cancelled. Its old read model stays.");

    public async Task<RepairDocument> DeleteAsync()
    {
        var withReadModel = call.IsTrue(QueryNames.ReadModel) && stored.HasBegun;
        await _control.CheckDeletionAsync(stored, withReadModel).ConfigureAwait(false);
        if (withReadModel)
        {
            // The deletion would otherwise fail only after it has paused the projection.
            Demand(KeyRange.Prefix(stored.Row.ReadModelPrefix));
            Demand(CollectionKeys.ContentsUnder(stored.Row.ReadModelPrefix));
        }

        call.Confirm(
            $"This deletes the {_name} with its offsets and its list of skipped events"
            + (withReadModel ? $", and {ReadModel}. "
                : stored.HasBegun ? ". Its read model stays. "
                : ". It has never run, so the keys under its prefix stay. ")
            + "A member that starts it afterwards begins a new one.",
            stored.Stamp);
        call.BeginStep("deleting");
        return await DoneAsync(_control.DeleteAsync(withReadModel), $"The {_name} has been deleted.")
            .ConfigureAwait(false);
    }

    /// <summary>The application deletes the read model with its own rights, so the caller's are checked here.</summary>
    private async Task DemandReadModelAsync()
    {
        var prefix = stored.Row.ReadModelPrefix;
        Demand(KeyRange.Prefix(prefix));
        await foreach (var name in DataOverview.CollectionsAsync(call.Unchecked, prefix, null).ConfigureAwait(false))
        {
            call.Demand(DataPart.Collection(name));
        }
    }

    private void Demand(KeyRange range)
    {
        if (Refusals.Of(call.Caller, Touch.OfRange(range, Access.Read | Access.Write)) is { } refusal)
        {
            throw new RefusalException(ReplyProblems.Of(refusal));
        }
    }

    private static async Task<RepairDocument> DoneAsync(Task change, string message)
    {
        await change.ConfigureAwait(false);
        return new() { Message = message };
    }

    private static ProjectionDocument DocumentOf(KvProjectionStatus status) => new()
    {
        Name = status.Name,
        Paused = status.IsPaused,
        Offset = status.Offset,
        LagMs = (long)Math.Ceiling(status.Lag.TotalMilliseconds),
        Error = status.Error,
        Warning = status.Warning,
        RebuiltPercent = status.RebuiltPercent,
    };

    private static EventDocument DocumentOf(EventName name) =>
        new() { PersistenceId = name.PersistenceId, SequenceNr = name.SequenceNr, Offset = name.Offset };

    /// <summary>Deleted events leave the index only when it is next cleaned, so their partitions are asked too.
    /// </summary>
    private async Task<bool> HasLostEventsAsync() => Array.Exists(
        await call.Store.GetManyAsync([.. journal.Keys.Partitions.Select(partition => partition.LastDeletion)])
            .ConfigureAwait(false),
        mark => mark is not null);

    private async Task<List<FailedEventDocument>> StopsAsync()
    {
        List<FailedEventDocument> stops = [];
        foreach (var (error, failed, details) in
            stored.Obstacle is null ? await rows.StopsAsync(stored).ConfigureAwait(false) : [])
        {
            stops.Add(new()
            {
                Error = details ?? error,
                Event = failed is null ? null : await EventAtAsync(failed).ConfigureAwait(false),
            });
        }

        return stops;
    }

    private async Task<EventDocument> EventAtAsync(EventName name)
    {
        var pointer = await rows.FirstAfterAsync(name.Offset - 1, stored, journal.Keys).ConfigureAwait(false);
        return await JournalPages.EventsOfAsync(journal, pointer is null ? [] : [pointer], null)
            .Where(one => one.Offset == name.Offset).Select(one => one.Read()).FirstOrDefaultAsync()
            .ConfigureAwait(false)
            ?? DocumentOf(name);
    }
}
