using System.Collections.Immutable;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using static ShardedKv.Http.Routes.DataParameters;

namespace ShardedKv.Http.Routes;

/// <summary>The routes that read journals, projections, reminders and collections. None loads a class of the
/// application.</summary>
internal static class JournalRoutes
{
    public const string UsualJournal = "default";

    public const int UsualRows = 50;

    public const int RowsMax = 100;

    /// <summary>In one page, where each has up to twice <see cref="RowsMax"/> reminders.</summary>
    public const int QueuesMax = 5;

    /// <summary>A longer payload is cut off, so that a page of events stays small.</summary>
    public const int PayloadBytesMax = 8 << 10;

    /// <summary>The same for a snapshot, of which a page has only <see cref="SnapshotsMax"/>.</summary>
    public const int SnapshotBytesMax = 256 << 10;

    public const int SnapshotsMax = 5;

    private const string Rights = "The caller needs the right to read it, or all keys.";

    private static readonly Parameter Limit = new(
        Place.Query, QueryNames.Limit, ValueForms.Int32 with { Minimum = 1, Maximum = RowsMax, Default = UsualRows },
        "The maximum number of rows in a page.");

    private static readonly ImmutableArray<Parameter> Page = [Journal, Limit, Parameters.Timeout];

    private static readonly Parameter After = Text(QueryNames.After, "The `next` of the previous page.");

    public static readonly HttpRoute Ids = new("GET", "/v1/persistence-ids", Resource.Journal, "listPersistenceIds")
    {
        Tag = RouteTags.Persistence,
        Rule = RouteRule.Keys,
        Summary = "List persistence IDs",
        Description = $"Returns the persistence IDs of a journal with their highest sequence numbers. {Rights}",
        Parameters =
        [
            new(Place.Query, QueryNames.Prefix, ValueForms.Text, "Only the IDs that begin with this text."),
            new(Place.Query, QueryNames.After, ValueForms.Text, "Only the IDs after this one."),
            .. Page,
        ],
        Responses = () => InspectionRoutes.Answer(
            "One page.",
            typeof(PersistenceIdsDocument),
            """{"journalExists":true,"ids":[{"id":"cart-17","highestSequenceNr":3}]}"""),
    };

    public static readonly HttpRoute Events = new("GET", "/v1/events", Resource.Journal, "listEvents")
    {
        Tag = RouteTags.Persistence,
        Rule = RouteRule.Keys,
        Summary = "List a persistent actor's events",
        Description = $"Returns events as they are stored, without deserializing them. {Rights}",
        Parameters =
        [
            PersistenceId,
            new(
                Place.Query, QueryNames.From, ValueForms.Int64 with { Minimum = 1, Default = 1 },
                "Only this sequence number and higher ones."),
            .. Page,
        ],
        Responses = () => InspectionRoutes.Answer(
            "One page.",
            typeof(EventsDocument),
            """
            {"highestSequenceNr":1,"events":[{"sequenceNr":1,"timestamp":"2026-03-02T14:07:31+00:00",
            "manifest":"ItemAdded","serializerId":1,"tags":["cart"],"payloadBytes":4,"payload":"book"}]}
            """),
    };

    public static readonly HttpRoute Projections = new("GET", "/v1/projections", Resource.Journal, "listProjections")
    {
        Tag = RouteTags.Persistence,
        Rule = RouteRule.Keys,
        Summary = "List projections",
        Description = $"Returns the projections of a journal with their lag and last error. {Rights}",
        Parameters = [new(Place.Query, QueryNames.After, ValueForms.Text, "Only those after this name."), .. Page],
        Responses = () => InspectionRoutes.Answer(
            "One page.",
            typeof(ProjectionsDocument),
            """{"projections":[{"name":"sales","paused":false,"offset":17,"lagMs":0}]}"""),
    };

    public static readonly HttpRoute Reminders = new("GET", "/v1/reminders", Resource.Journal, "listReminders")
    {
        Tag = RouteTags.Persistence,
        Rule = RouteRule.Keys,
        Summary = "List reminders",
        Description =
            $"Returns up to {QueuesMax} queues, each with its first `limit` waiting and failed reminders. {Rights}",
        Parameters =
        [
            new(Place.Query, QueryNames.Prefix, ValueForms.Text, "Only the queues that begin with this text."),
            new(Place.Query, QueryNames.After, ValueForms.Text, "Only the queues after this one."),
            Text(QueryNames.Name, "Only the reminders whose names begin with this text, in the order of their names."),
            new(
                Place.Query, QueryNames.Offset, ValueForms.Int64 with { Minimum = 0, Maximum = 100_000 },
                "Skip this many of each queue's waiting reminders, and of its failed ones."),
            Limit,
            Parameters.Timeout,
        ],
        Responses = () => InspectionRoutes.Answer(
            "One page.",
            typeof(ReminderQueuesDocument),
            """
            {"queues":[{"queue":"orders","overdueMs":0,"failedCount":0,
            "waiting":[{"name":"expire/42","dueAt":"2026-03-02T14:07:31+00:00","failures":0}],"failed":[]}]}
            """),
    };

    public static readonly HttpRoute Data = Read<DataDocument>(
        "/v1/data", "listData", "List the journals, projections, collections and queues",
        "Returns those that the caller may read. The node measures their sizes in the background, so ask again while "
        + "an item has `measuring`.",
        """{"items":[{"kind":"collection","name":"invoices","count":2,"bytes":140,"layout":"local","indexes":[]}]}""",
        Choice(QueryNames.Kind, "Only this kind. A journal comes with its projections.", DataItemDocument.Kinds),
        Text(QueryNames.Prefix, "Only those whose names begin with this text."),
        Text(QueryNames.Name, "Only those with this name."), After, Limit);

    public static readonly HttpRoute Snapshots = Read<SnapshotsDocument>(
        "/v1/snapshots", "listSnapshots", "List a persistent actor's snapshots",
        $"Returns up to {SnapshotsMax}, the newest first. {Rights}",
        """{"snapshots":[{"sequenceNr":10,"serializerId":1,"payloadBytes":2,"payload":"{}"}]}""",
        PersistenceId, Number(QueryNames.Before, "Only lower sequence numbers than this."), Journal);

    public static readonly HttpRoute NewestEvents = Read<EventsDocument>(
        "/v1/newest-events", "listNewestEvents", "List the newest events of a journal or a tag",
        "Returns the events that have their offsets, the newest first, with the deleted ones that are kept for "
        + $"projections. Pass `next` as `before`; a page before the last can be empty. {Rights}",
        """{"events":[{"persistenceId":"cart-17","offset":9,"sequenceNr":1,"payloadBytes":4,"payload":"book"}]}""",
        Text(QueryNames.Tag, "Only the events with this tag."),
        Number(QueryNames.Before, "Only lower offsets than this."), Journal, Limit);

    public static readonly HttpRoute Projection = Read<ProjectionDetailDocument>(
        "/v1/projection", "getProjection", "Show a projection",
        $"Returns its whole errors, the events at which it has stopped, and a page of the skipped ones. {Rights}",
        """
        {"status":{"name":"sales","paused":false,"offset":17,"lagMs":0},
        "version":1,"slices":1,"stops":[],"skipped":[]}
        """,
        DataParameters.Projection, Number(QueryNames.From, "Only the skipped events from this offset on."), Journal,
        Limit);

    public static readonly HttpRoute Reminder = Read<ReminderDetailDocument>(
        "/v1/reminder", "getReminder", "Show a reminder",
        $"Returns its waiting and failed occurrences, with their messages. {Rights}",
        """{"paused":false,"waiting":[{"name":"expire-42","dueAt":"2026-03-02T14:07:31+00:00","failures":0}],"failed":[]}""",
        Queue, DataParameters.Reminder);

    public static readonly HttpRoute Values = Read<ValuesDocument>(
        "/v1/values", "listValues", "List or look up a collection's values",
        "Without an index, the values come in the order of their IDs, and the bounds apply to those. Write a field as "
        + "the values show it, and a tuple as a JSON list, which may leave out its last items. A value with several "
        + $"matching fields comes once. {Rights}",
        """{"values":[{"id":"a17","revision":4,"payloadBytes":2,"payload":"{}","indexed":{"customer":["dave"]}}]}""",
        Collection,
        Text(QueryNames.Index, "Look the values up in this index."),
        Text(QueryNames.Is, "Only this field or ID."),
        Text(QueryNames.Prefix, "Only the fields or IDs that begin with this text."),
        Text(QueryNames.From, "Only this field or ID, and greater ones."),
        Text(QueryNames.To, "Only this field or ID, and smaller ones."),
        Text(
            QueryNames.Where,
            "Further conditions as a JSON list. Each has an `index`, and `is`, `any`, `prefix`, `from` or `to`, as in "
            + """`[{"index":"author","any":["ann","bea"]},{"index":"deleted","is":null}]`. The values are sorted by """
            + "the index that is named outside of this list, or else by the first condition."),
        new(
            Place.Query, QueryNames.Offset, ValueForms.Int64 with { Minimum = 0 },
            "Skip this many values before the first page. The pages that follow it by `after` skip none."),
        Flag(QueryNames.Total, "Also count all matching values."),
        Choice(QueryNames.Order, "The order of the fields or IDs.", "ascending", "descending"),
        Flag(QueryNames.Whole, "Return whole values, and not only their first 8 KiB."), After, Limit);

    public static readonly ImmutableArray<HttpRoute> All =
        [Data, Ids, Events, Snapshots, NewestEvents, Projections, Projection, Reminders, Reminder, Values];

    private static HttpRoute Read<T>(
        string path, string id, string summary, string description, string example, params Parameter[] parameters) =>
        new("GET", path, Resource.Journal, id)
        {
            Tag = RouteTags.Persistence,
            Rule = RouteRule.Keys,
            Summary = summary,
            Description = description,
            Parameters = [.. parameters, Parameters.Timeout],
            Responses = () =>
            [
                .. InspectionRoutes.Answer("What the store has.", typeof(T), example),
                new([ProblemTypes.NoSuchData]), new([ProblemTypes.DataRefused]),
            ],
        };
}
