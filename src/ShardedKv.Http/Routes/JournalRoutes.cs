using System.Collections.Immutable;
using ShardedKv.Http.Json;

namespace ShardedKv.Http.Routes;

/// <summary>The routes that read what persistent actors have written through Akka.Persistence.</summary>
internal static class JournalRoutes
{
    public const string UsualJournal = "default";

    public const int UsualRows = 50;

    public const int RowsMax = 100;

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

    public static readonly ImmutableArray<HttpRoute> All = [Ids, Events];
}
