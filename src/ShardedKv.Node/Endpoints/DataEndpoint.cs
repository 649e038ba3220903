using ShardedKv.Core.Keys;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Data;
using ShardedKv.Node.Door;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Problems;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security;

namespace ShardedKv.Node.Endpoints;

/// <summary>The table from <see cref="JournalRoutes"/> and <see cref="RepairRoutes"/> to the code that answers them.
/// </summary>
internal sealed class DataEndpoint(IStoreDoor door, HttpSettings settings)
{
    private readonly DataSizes _sizes = new(door);

    public delegate Task Handler(Exchange exchange, RequestQuery query);

    public IEnumerable<(HttpRoute Route, Handler Handle)> Handlers =>
    [
        Page(JournalRoutes.Data, call => new DataOverview(call, _sizes).ReadAsync()),
        Page(JournalRoutes.Ids, JournalPages.IdsAsync),
        Page(JournalRoutes.Events, JournalPages.EventsAsync),
        Page(JournalRoutes.Snapshots, JournalPages.SnapshotsAsync, readsLargeValues: true),
        Page(JournalRoutes.NewestEvents, JournalPages.NewestAsync, readsLargeValues: true),
        Page(JournalRoutes.Projections, ProjectionCalls.ListAsync),
        Page(JournalRoutes.Projection, ProjectionCalls.With(one => one.ShowAsync()), readsLargeValues: true),
        Page(JournalRoutes.Reminders, ReminderCalls.ListAsync),
        Page(JournalRoutes.Reminder, ReminderCalls.ShowAsync),
        Page(JournalRoutes.Values, CollectionPages.ReadAsync),
        Export(RepairRoutes.ExportEntity, Exports.OfEntityAsync),
        Export(RepairRoutes.ExportCollection, Exports.OfCollectionAsync),
        Upload(RepairRoutes.ImportEntity, EntityImport.RunAsync),
        Upload(RepairRoutes.ImportCollection, CollectionImport.RunAsync),
        Restore(
            RepairRoutes.RestoreEntity, EntityImport.RunAsync, call => call.JournalName(),
            (backup, journal, call) => backup.OfEntityAsync(journal, call[QueryNames.Id]!)),
        Restore(
            RepairRoutes.RestoreCollection, CollectionImport.RunAsync, call => call.Collection().Name,
            (backup, name, _) => backup.OfCollectionAsync(name)),
        Repair(RepairRoutes.EraseEntity, EntityErasure.RunAsync),
        Repair(RepairRoutes.DropCollection, CollectionRepairs.DropAsync),
        Repair(RepairRoutes.DropIndex, CollectionRepairs.DropIndexAsync),
        Repair(RepairRoutes.MigrateCollection, CollectionRepairs.MigrateAsync),
        Route(RepairRoutes.PutValue, PutAsync),
        Repair(RepairRoutes.DeleteValue, CollectionRepairs.DeleteAsync),
        Repair(RepairRoutes.PauseProjection, ProjectionCalls.With(one => one.PauseAsync())),
        Repair(RepairRoutes.ResumeProjection, ProjectionCalls.With(one => one.ResumeAsync())),
        Repair(RepairRoutes.SkipEvent, ProjectionCalls.With(one => one.SkipAsync())),
        Repair(RepairRoutes.RebuildProjection, ProjectionCalls.With(one => one.RebuildAsync())),
        Repair(RepairRoutes.DeleteProjection, ProjectionCalls.With(one => one.DeleteAsync())),
        Repair(RepairRoutes.CancelRebuild, ProjectionCalls.With(one => one.CancelRebuildAsync())),
        Repair(RepairRoutes.DismissWarning, ProjectionCalls.With(one => one.DismissWarningAsync())),
        Repair(RepairRoutes.RetryReminders, ReminderCalls.RetryAsync),
        Repair(RepairRoutes.RunReminder, ReminderCalls.RunAsync),
        Repair(RepairRoutes.CancelReminder, ReminderCalls.CancelAsync),
        Repair(RepairRoutes.PauseQueue, call => ReminderCalls.SetPauseAsync(call, isPaused: true)),
        Repair(RepairRoutes.ResumeQueue, call => ReminderCalls.SetPauseAsync(call, isPaused: false)),
    ];

    private static async Task PutAsync(DataExchange request)
    {
        const int bytesMax = StoreLimits.ValueBytesCeiling;
        var payload = await RequestBody.ReadAsync(request.Exchange, bytesMax).ConfigureAwait(false)
            ?? throw new RefusalException(ControllerProblems.BodyTooLong(bytesMax));
        await request.RepairAsync(call => CollectionRepairs.PutAsync(call, payload)).ConfigureAwait(false);
    }

    /// <param name="readsLargeValues">Their parts are read side by side, which a <see cref="MeteredStore"/> does not
    /// allow.</param>
    private (HttpRoute, Handler) Page<T>(
        HttpRoute route, Func<DataCall, Task<T>> read, bool readsLargeValues = false) =>
        Route(route, request => request.PageAsync(read, isMetered: !readsLargeValues));

    private (HttpRoute, Handler) Export(HttpRoute route, Func<DataCall, IAsyncEnumerable<ExportLine>> export) =>
        Route(route, request => request.ExportAsync(export));

    private (HttpRoute, Handler) Repair(HttpRoute route, Func<DataCall, Task<RepairDocument>> repair) =>
        Route(route, request => request.RepairAsync(repair));

    private (HttpRoute, Handler) Upload(HttpRoute route, Imports.Import import) => Route(
        route, request =>
            request.RepairAsync(call => Imports.RunAsync(call, request.BodyAsync(call), import, "The export")));

    /// <param name="nameIn">Also checks the caller's rights, before the backup is opened.</param>
    private (HttpRoute, Handler) Restore(
        HttpRoute route,
        Imports.Import import,
        Func<DataCall, string> nameIn,
        Func<BackupExports, string, DataCall, IAsyncEnumerable<ExportLine>> export) =>
        Repair(route, call =>
        {
            var name = nameIn(call);
            return Imports.FromBackupAsync(call, door, backup => export(backup, name, call), import);
        });

    private (HttpRoute, Handler) Route(HttpRoute route, Func<DataExchange, Task> answer) =>
        (route, (exchange, query) => new DataExchange(exchange, route, query, door, settings).RunAsync(answer));
}
