using System.Collections.Immutable;
using ShardedKv.Http.Json;

namespace ShardedKv.Http.Routes;

/// <summary>The routes that read the events of Akka.Persistence, and the state of projections and reminders.</summary>
internal static class JournalRoutes
{
    public const string UsualJournal = "default";

    public const int UsualRows = 50;

    public const int RowsMax = 100;

    /// <summary>In one page, where each has up to twice <see cref="RowsMax"/> reminders.</summary>
    public const int QueuesMax = 5;

    /// <summary>A longer payload is cut off, so that a page of events stays small.</summary>
    public const int PayloadBytesMax = 8 << 10;

    private const string Rights = "The caller needs the right to read all keys.";

    private static readonly ImmutableArray<Parameter> Page =
    [
        new(
            Place.Query, QueryNames.Journal, ValueForms.Text with { Default = UsualJournal },
            "The journal's name, as in the setting `akka.persistence.sharded-kv.name`."),
        new(
            Place.Query, QueryNames.Limit,
            ValueForms.Int32 with { Minimum = 1, Maximum = RowsMax, Default = UsualRows },
            "The maximum number of rows in a page."),
        Parameters.Timeout,
    ];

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
            new(Place.Query, QueryNames.Id, ValueForms.Text with { LengthMin = 1 }, "The persistence ID.")
            {
                IsRequired = true,
                Example = "cart-17",
            },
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
            .. Page.Where(parameter => parameter.Name != QueryNames.Journal),
        ],
        Responses = () => InspectionRoutes.Answer(
            "One page.",
            typeof(ReminderQueuesDocument),
            """
            {"queues":[{"queue":"orders","overdueMs":0,"failedCount":0,
            "waiting":[{"name":"expire/42","dueAt":"2026-03-02T14:07:31+00:00","failures":0}],"failed":[]}]}
            """),
    };

    public static readonly ImmutableArray<HttpRoute> All = [Ids, Events, Projections, Reminders];
}
