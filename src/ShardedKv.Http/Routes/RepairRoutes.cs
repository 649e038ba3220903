using System.Collections.Immutable;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using static ShardedKv.Http.Routes.DataParameters;

namespace ShardedKv.Http.Routes;

/// <summary>The routes that change, export and restore one entity, collection, projection or reminder. The commands of
/// <c>skv</c> take their help and their arguments from here.</summary>
/// <remarks>A repair that has <see cref="Confirm"/> changes nothing without it, and answers with what it would do. So
/// every client shows the same words, and a forgotten parameter destroys nothing.</remarks>
internal static class RepairRoutes
{
    /// <summary>The media type of exports and of a response with progress: one JSON document on each line.</summary>
    public const string LinesType = "application/x-ndjson";

    public const string Add = "add";
    public const string Overwrite = "overwrite";
    public const string Replace = "replace";

    private const string Restarts = "A running actor is restarted.";
    private const string Repeatable = " If it is interrupted, run it again.";

    public static readonly Parameter Confirm =
        Flag(QueryNames.Confirm, "Carry the repair out. Otherwise the response only says what it would do.");

    public static readonly Parameter Progress = Flag(
        QueryNames.Progress,
        "If the repair takes over a second, respond with a line for each second, and the outcome in the last line.");

    private static readonly Parameter At = Text(
        QueryNames.At,
        "The restore point: its id, or a time like 2027-01-31T14:05 (UTC unless it has an offset) for the last point "
        + "until then. The default is the newest.");

    private static readonly Parameter EntityMode = Choice(
        QueryNames.Mode,
        "`add`, the default, refuses an entity whose stored history is not the beginning of the new one. `replace` "
        + "erases that first.",
        Add, Replace);

    private static readonly Parameter CollectionMode = Choice(
        QueryNames.Mode,
        "`add`, the default, adds the missing values. `overwrite` also changes those that differ. `replace` also "
        + "deletes all others.",
        Add, Overwrite, Replace);

    private static readonly Parameter SkipUniqueCheck = Flag(
        QueryNames.SkipUniqueCheck,
        "Do not ask the running application for the unique fields of new or edited values. A field can then be "
        + "repeated, which health reports once the application has indexed the value.");

    private static readonly Parameter Revision = new(
        Place.Query, QueryNames.Revision, ValueForms.Int64 with { Minimum = 0 },
        "Refuse the change unless its target still has this revision, or with 0, unless it is absent. A plan names it, "
        + "and so does the target's own document.");

    private static readonly Content Lines = new(LinesType, ValueForms.Bytes)
    {
        Description = "An export: JSON Lines with a header, the records, and a last line that marks the end.",
    };

    public static readonly HttpRoute ExportEntity = Export(
        "/v1/entities/export", "exportEntity", "Export the snapshots and events of a persistence ID", PersistenceId,
        Journal);

    public static readonly HttpRoute ImportEntity = Repair(
        "/v1/entities/import", "importEntity", "Import the export of a persistence ID",
        Restarts + " Projections get only the events that the journal has not had." + Repeatable,
        Text(QueryNames.Journal, "The journal. The default is the one that the export names."), EntityMode,
        Revision, Confirm) with
    { Body = Lines };

    public static readonly HttpRoute RestoreEntity = Repair(
        "/v1/entities/restore", "restoreEntity", "Restore a persistence ID from a backup",
        Restarts + " This also needs the permission `backup`." + Repeatable,
        PersistenceId, Journal, At, EntityMode, Revision, Confirm) with
    { Rule = RouteRule.RestorePart };

    public static readonly HttpRoute EraseEntity = Repair(
        "/v1/entities/erase", "eraseEntity", "Erase a persistence ID",
        "Removes its events, snapshots and index entries for good. " + Restarts + Repeatable,
        PersistenceId, Journal, Revision, Confirm);

    public static readonly HttpRoute ExportCollection =
        Export("/v1/collections/export", "exportCollection", "Export a collection", Collection);

    public static readonly HttpRoute ImportCollection = Repair(
        "/v1/collections/import", "importCollection", "Import the export of a collection",
        "The collection serves meanwhile. The application indexes the values that were edited in the file."
        + Repeatable,
        Text(QueryNames.Collection, "The collection. The default is the one that the export names."), CollectionMode,
        SkipUniqueCheck, Revision, Confirm) with
    { Body = Lines };

    public static readonly HttpRoute RestoreCollection = Repair(
        "/v1/collections/restore", "restoreCollection", "Restore a collection from a backup",
        "The collection serves meanwhile. This also needs the permission `backup`." + Repeatable,
        Collection, At, CollectionMode, SkipUniqueCheck, Revision, Confirm) with
    { Rule = RouteRule.RestorePart };

    public static readonly HttpRoute DropCollection = Repair(
        "/v1/collections/drop", "dropCollection", "Delete a collection and its values", Repeatable, Collection,
        Revision, Confirm);

    public static readonly HttpRoute DropIndex = Repair(
        "/v1/collections/drop-index", "dropIndex", "Remove an index of a collection",
        "The values stay. A program that still defines the index adds it again." + Repeatable,
        Collection, Required(QueryNames.Index, "The index's name.", "customer"), Revision, Confirm);

    public static readonly HttpRoute MigrateCollection = Repair(
        "/v1/collections/migrate", "migrateCollection", "Migrate a collection to local indexes now",
        "The store also does this by itself. The collection serves meanwhile." + Repeatable, Collection, Confirm);

    public static readonly HttpRoute PutValue = Repair(
        "/v1/values/put", "putValue", "Add or change a value of a collection",
        "The application computes its index entries.", Collection, ValueId, Revision, SkipUniqueCheck, Confirm) with
    { Body = Content.Bytes with { Description = "The value, as the application's serializer would write it." } };

    public static readonly HttpRoute DeleteValue = Repair(
        "/v1/values/delete", "deleteValue", "Delete a value of a collection", "Its index entries go with it.",
        Collection, ValueId, Revision, Confirm);

    public static readonly HttpRoute PauseProjection = Repair(
        "/v1/projections/pause", "pauseProjection", "Pause a projection", "The pause lasts across restarts.",
        Projection, Journal, Revision);

    public static readonly HttpRoute ResumeProjection = Repair(
        "/v1/projections/resume", "resumeProjection", "Let a projection go on",
        "A failing one tries again at once.", Projection, Journal, Revision);

    public static readonly HttpRoute SkipEvent = Repair(
        "/v1/projections/skip", "skipEvent", "Skip the event that stops a projection", "A rebuild tries it again.",
        Projection,
        Number(QueryNames.OfEvent, "The offset of that event.") with { IsRequired = true, Example = 17 },
        Journal, Confirm);

    public static readonly HttpRoute RebuildProjection = Repair(
        "/v1/projections/rebuild", "rebuildProjection", "Have a projection handle all events again",
        "The application builds a new read model beside the old one, and then replaces that.", Projection, Journal,
        Revision, Confirm);

    public static readonly HttpRoute CancelRebuild = Repair(
        "/v1/projections/cancel-rebuild", "cancelRebuild", "Cancel a projection's rebuild",
        "The old read model stays in use.", Projection, Journal, Revision);

    public static readonly HttpRoute DeleteProjection = Repair(
        "/v1/projections/delete", "deleteProjection", "Delete a projection",
        "Remove it from the application first, or pause it.", Projection, Journal,
        Flag(QueryNames.ReadModel, "Also delete the keys and the collections' values under its prefix."), Revision,
        Confirm);

    public static readonly HttpRoute DismissWarning = Repair(
        "/v1/projections/dismiss-warning", "dismissWarning", "Clear a projection's warning",
        "A new cause brings it back.", Projection, Journal,
        Text(QueryNames.Warning, "Refuse the change unless the warning still has this text."));

    public static readonly HttpRoute RetryReminders = Repair(
        "/v1/reminders/retry", "retryReminders", "Have failed reminders delivered again", "They keep their IDs.",
        Queue, Text(QueryNames.Name, "Only this reminder, and not all failed ones."), Revision);

    public static readonly HttpRoute RunReminder = Repair(
        "/v1/reminders/run", "runReminder", "Have a waiting reminder delivered now",
        "A repeating one gets a further occurrence, and keeps its next time.", Queue, Reminder, Revision, Confirm);

    public static readonly HttpRoute CancelReminder = Repair(
        "/v1/reminders/cancel", "cancelReminder", "Delete a waiting or failed reminder",
        "A message that is on its way can still arrive.", Queue, Reminder, Revision, Confirm);

    public static readonly HttpRoute PauseQueue = Repair(
        "/v1/reminders/pause", "pauseReminders", "Pause a queue of reminders",
        "The pause lasts across restarts. A message that is on its way still arrives.", Queue);

    public static readonly HttpRoute ResumeQueue = Repair(
        "/v1/reminders/resume", "resumeReminders", "Let a queue of reminders go on",
        "What has fallen due meanwhile is delivered now.", Queue);

    public static readonly ImmutableArray<HttpRoute> All =
    [
        ExportEntity, ImportEntity, RestoreEntity, EraseEntity, ExportCollection, ImportCollection, RestoreCollection,
        DropCollection, DropIndex, MigrateCollection, PutValue, DeleteValue, PauseProjection, ResumeProjection,
        SkipEvent, RebuildProjection, CancelRebuild, DeleteProjection, DismissWarning, RetryReminders, RunReminder,
        CancelReminder, PauseQueue, ResumeQueue,
    ];

    private static ImmutableArray<Response> Failures =>
    [
        Responses.Malformed, new([ProblemTypes.NoSuchData]), new([ProblemTypes.Unconfirmed, ProblemTypes.DataRefused]),
        Responses.TooLarge, Responses.NotKnownYet, Responses.NothingDone,
    ];

    private static HttpRoute Export(string path, string id, string summary, params Parameter[] parameters) =>
        new("GET", path, Resource.Repair, id)
        {
            Tag = RouteTags.Repairs,
            Rule = RouteRule.Keys,
            Summary = summary,
            Description = "The result is JSON Lines, which can be edited and imported. It is not of one instant.",
            Parameters = [.. parameters, Parameters.Timeout],
            Responses = () =>
                [new(200, "The export.") { Contents = [Lines], Headers = [ResponseHeaders.NoBuffering] }, .. Failures],
        };

    private static HttpRoute Repair(
        string path, string id, string summary, string description, params Parameter[] parameters) =>
        new("POST", path, Resource.Repair, id)
        {
            Tag = RouteTags.Repairs,
            Rule = RouteRule.Keys,
            Summary = summary,
            Description = description.Trim(),
            Parameters = [.. parameters, Progress, Parameters.Timeout],
            Responses = () =>
            [
                new(200, "The repair is done, or with `progress`, the last line says how it has ended.")
                {
                    Contents = [new(typeof(RepairDocument)), new(typeof(RepairDocument)) { MediaType = LinesType }],
                    Headers = [ResponseHeaders.NoBuffering],
                },
                .. Failures, Responses.BodyStalled, Responses.BodyNotTaken, Responses.OutcomeUnknown,
                Responses.ReadOnly,
            ],
        };
}
