using System.Collections.Immutable;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Http.Routes;

/// <summary>The routes with which an operator looks at locks, busy and large keys, settings and backups.</summary>
internal static class InspectionRoutes
{
    /// <summary>A ranking of keys has so many rows unless the request says otherwise.</summary>
    public const int UsualRanks = 20;

    public const int RanksMax = 100;

    private static readonly Parameter Ranks = new(
        Place.Query, QueryNames.Limit, ValueForms.Int32 with { Minimum = 1, Maximum = RanksMax, Default = UsualRanks },
        "The number of keys.");

    private static readonly ImmutableArray<Parameter> Prefix = [Parameters.Prefix, Parameters.Prefix64];

    private static readonly ImmutableArray<Parameter> Page =
        [.. Prefix, Parameters.After, Parameters.After64, Parameters.Timeout];

    public static readonly HttpRoute Locks = new("GET", "/v1/locks", Resource.Inspection, "listLocks")
    {
        Tag = RouteTags.Locks,
        Rule = RouteRule.Keys,
        Summary = "List the locks that are held",
        Description = "Returns locks with their holders and waiters. `prefix` and `after` apply to their names. "
            + "Continue until a page has no `next64`; a page before the last one can be empty.",
        Parameters = [.. Page, Parameters.Limit],
        Responses = () => Answer(
            "One page.",
            typeof(LocksDocument),
            """
            {"locks":[{"lock":"nightly","token":"12@nightly","holder":"web-3, process 4711","heldMs":61000,
            "expiresInMs":12000,"broken":false,"waiting":1,"waiters":[{"holder":"web-1, process 80","waitedMs":900}]}]}
            """),
    };

    public static readonly HttpRoute KeySizes = new("GET", "/v1/key-sizes", Resource.Inspection, "listKeySizes")
    {
        Tag = RouteTags.Keys,
        Rule = RouteRule.Keys,
        Summary = "List keys with their sizes",
        Description = "Returns keys in order, each with its shard, size and expiry. Continue until a page has no "
            + "`next64`; a page before the last one can be empty.",
        Parameters = [.. Page, Parameters.From, Parameters.From64, Parameters.To, Parameters.To64, Parameters.Limit],
        Responses = () => Answer("One page.", typeof(KeySizesDocument), SizesExample),
    };

    public static readonly HttpRoute LargestKeys = new(
        "GET", "/v1/largest-keys", Resource.Inspection, "findLargestKeys")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Keys,
        Summary = "Find the keys with the largest values",
        Description = "Reads through the keys until `timeout`, with long pauses while the cluster is in use. If the "
            + "response has `next64`, wait for `pauseMs`, go on from there, and merge the results.",
        Parameters =
        [
            .. Page, Ranks,
            new(Place.Query, QueryNames.MinBytes, ValueForms.Int64 with { Minimum = 0 }, "Leave out shorter values."),
        ],
        Responses = () => Answer(
            "The largest of the keys that were examined, the largest first.", typeof(KeySizesDocument), SizesExample),
    };

    public static readonly HttpRoute HotKeys = new("GET", "/v1/hot-keys", Resource.Inspection, "findHotKeys")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "Find the busiest keys",
        Description = "Returns the keys with the most requests in the last 5 s, of those that the caller may read.",
        Parameters = [.. Prefix, Ranks],
        Responses = () => Answer(
            "The busiest keys.",
            typeof(HotKeysDocument),
            """{"keys":[{"key":"visits","shard":5,"requestsPerSecond":812,"writesPerSecond":90}],"missingNodes":[]}"""),
    };

    public static readonly HttpRoute KeyInfo = new("GET", "/v1/key-info", Resource.Inspection, "getKeyInfo")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Keys,
        Summary = "Show a key's shard and size",
        Description = "Returns where the key is stored, or would be if it is absent. Give `key` or `key64`.",
        Parameters =
        [
            new(Place.Query, QueryNames.Key, ValueForms.Text, "The key.") { Example = "cart/17" },
            Parameters.Key64 with { IsRequired = false }, Parameters.Timeout,
        ],
        Responses = () => Answer(
            "The key's place and size.",
            typeof(KeyInfoDocument),
            """{"key":"cart/17","shard":5,"group":2,"nodes":["n2","n3","n1"],"bytes":4,"revision":9}"""),
    };

    public static readonly HttpRoute Settings = new("GET", "/v1/settings", Resource.Inspection, "getSettings")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "Show a node's settings",
        Description = "Returns the settings that are in force on a node, without secrets.",
        Parameters =
        [
            new(Place.Query, QueryNames.Node, ValueForms.Text, "The node. The default is the one that answers.")
            {
                Example = "n1",
            },
        ],
        Responses = () => Answer(
            "The settings.",
            typeof(SettingsDocument),
            """{"node":"n1","settings":[{"name":"sharded-kv.shards","value":"64","isDefault":true}]}"""),
    };

    public static readonly HttpRoute Backups = new("GET", "/v1/backups", Resource.Inspection, "getBackups")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "Show the scheduled backups",
        Description = "Returns the schedule, the newest restore points and the last failure. It needs no majority. "
            + "A node reads the target at most once in 10 s.",
        Responses = () => Answer(
            "The state of the backups.",
            typeof(BackupsDocument),
            """
            {"scheduled":true,"target":"s3://my-bucket/shop","encrypted":false,"intervalMs":3600000,
            "keepForMs":604800000,"points":[{"id":"20270131T020000123Z-7f3a","time":"2027-01-31T02:00:00.123+00:00",
            "ageMs":61000,"keys":1200,"newBytes":48000}],"pointCount":1,"missingNodes":[]}
            """),
    };

    public static readonly HttpRoute RestorePoint =
        new("POST", "/v1/restore-points", Resource.RestorePoint, "takeRestorePoint")
        {
            Tag = RouteTags.Cluster,
            Rule = RouteRule.Export,
            Summary = "Take a restore point now",
            Description = "Has the cluster write a restore point to its own target, and answers when the point is "
                + "complete. The work goes on if the caller hangs up.",
            Parameters = [Parameters.Full],
            Responses = () =>
            [
                new(200, "The new point.") { Contents = [new(typeof(RestorePointDocument))] },
                new([ProblemTypes.Refused]),
                Responses.Malformed, Responses.NothingDone,
            ],
        };

    public static readonly ImmutableArray<HttpRoute> All =
        [Locks, KeySizes, LargestKeys, HotKeys, KeyInfo, Settings, Backups, RestorePoint];

    private static string SizesExample => """{"keys":[{"key":"cart/17","shard":5,"bytes":4,"revision":9}]}""";

    public static ImmutableArray<Response> Answer(string description, Type document, string example) =>
    [
        new(200, description) { Contents = [new(document) { Example = example }] },
        Responses.Malformed, Responses.TooLarge, Responses.NotKnownYet, Responses.NothingDone,
    ];
}
