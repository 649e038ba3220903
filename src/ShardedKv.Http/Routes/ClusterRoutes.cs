using System.Collections.Immutable;
using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Recoveries;

namespace ShardedKv.Http.Routes;

/// <summary>The routes that show and change the cluster. Only a node serves them.</summary>
internal static class ClusterRoutes
{
    public static readonly HttpRoute Status = new("GET", "/v1/status", Resource.Status, "getStatus")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "Show nodes, groups and shards",
        Description = "Returns this node's view of the cluster. Statistics are null for nodes that do not respond.",
        Parameters = [Parameters.StatusTimeout],
        Responses = () =>
        [
            new(200, "The cluster as this node sees it.") { Contents = [new(typeof(ClusterStatus))] },
            Responses.Malformed, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Addresses = new("GET", "/v1/addresses", Resource.Addresses, "getAddresses")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.LoggedIn,
        Summary = "List the nodes' addresses",
        Description = "Lets a client that may not read the status find the other nodes, and those of its own zone.",
        Responses = () =>
        [
            new(200, "The addresses.") { Contents = [new(typeof(NodeAddressesDocument))] },
            Responses.Malformed, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Configuration = new(
        "GET", "/v1/configuration", Resource.Configuration, "getConfiguration")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.LoggedIn,
        Summary = "Show the configuration",
        Description = "Returns the feature level, the limits, and each shard's range and group.",
        Responses = () =>
        [
            new(200, "The newest configuration that this node knows.")
            {
                Contents = [new(typeof(ConfigurationDocument))],
            },
            Responses.Malformed, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Cut = new("POST", "/v1/cuts", Resource.Cut, "takeCut")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Export,
        Summary = "Fix one instant of all shards for a backup",
        Description = "Holds all writes back briefly, and has replicas keep the state of that instant for exports. "
            + "They keep a group's shards until all have been exported, or until none has been asked for, by GET or "
            + "HEAD, for a minute. After a 503, try again.",
        Responses = () =>
        [
            new(200, "What to pass to each shard's export.") { Contents = [new(typeof(CutDocument))] },
            Responses.Malformed, Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Export = new("GET", "/v1/shards/{shard}/export", Resource.Export, "exportShard")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Export,
        Summary = "Export a shard",
        Description = "Returns a whole shard, including every write acknowledged before the request. A node that does "
            + "not lead the shard's group relays the export from the leader.",
        Parameters =
        [
            Parameters.ShardInPath, Parameters.Cut, Parameters.AsIs, Parameters.ExportRelayed, Parameters.ExportSummary,
        ],
        Responses = () =>
        [
            new(200, "The shard in the backup format. An export without its trailer is incomplete.")
            {
                Contents = [Content.Bytes],
            },
            new([ProblemTypes.Elsewhere]) { Headers = [ResponseHeaders.ExportLocation] },
            Responses.Malformed, new([ProblemTypes.NoSuchShard]), new([ProblemTypes.CutGone]), Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Restore = new(
        "POST", "/v1/shards/{shard}/restore", Resource.Restore, "restoreShard")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Restore,
        Summary = "Restore a part of a shard",
        Description = "Stores rows of a backup with their revisions. Of a body above 64 KiB, the node may store only "
            + "the first rows; continue from the count in the answer.",
        Parameters = [Parameters.ShardInPath],
        Body = Content.Bytes with { Description = "A `RestoreMessage` in Protocol Buffers." },
        Responses = () =>
        [
            new(200, "How many rows of this restore are in the shard.")
            {
                Contents = [new(typeof(RestoredDocument)) { Example = """{"rows":300}""" }],
            },
            Responses.Malformed, Responses.BodyStalled, new([ProblemTypes.ShardWritten, ProblemTypes.UploadRefused]),
            Responses.TooLarge, Responses.BodyNotTaken, Responses.NotKnownYet, Responses.NothingDone,
            Responses.OutcomeUnknown, Responses.ReadOnly,
        ],
    };

    public static readonly HttpRoute Origin = new("PUT", "/v1/origin", Resource.Origin, "recordOrigin")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Restore,
        Summary = "Record where the cluster was restored from",
        Description = "`skv restore` sends this before it writes to an empty cluster, and again after a complete "
            + "restore of a point. The cluster's own restore points then count as newer than those of its ancestors. "
            + "With `holds`, it keeps an application waiting during the restore.",
        Body = new(typeof(OriginDocument))
        {
            Example = """
                {"point":"20270131T020000123Z-7f3a",
                "ancestors":["points/5f0c1b7e-9a2d-4c38-b6e1-f4a7d3c90e25/20270131T020000123Z-7f3a.after.none"]}
                """,
        },
        Responses = () =>
        [
            new(200, "What was recorded.") { Contents = [new(typeof(OriginDocument))] },
            Responses.Malformed, Responses.BodyStalled, Responses.TooLarge, Responses.BodyNotTaken,
            Responses.NotKnownYet, Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Join = new("POST", "/v1/controller/join", Resource.Change, "join")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Add groups",
        Description = "Adds replica groups, either on the given lists of nodes or on nodes that the cluster chooses. "
            + "The first node of each list is the preferred leader.",
        Parameters = Parameters.OfChange,
        Body = new(typeof(JoinDocument))
        {
            Examples =
            [
                new("named", "A group on each list of nodes", """{"groups":[["n1","n2","n3"]]}"""),
                new("counted", "Groups on nodes that the cluster chooses", """{"count":2,"replicas":3}"""),
            ],
        },
        Responses = () =>
        [
            Responses.ChangeDone, Responses.ChangePending, Responses.Malformed, Responses.BodyStalled,
            Responses.ChangeRefused, Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute Leave = new("POST", "/v1/controller/leave", Resource.Change, "leave")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Remove groups",
        Description = "Removes these groups and moves their shards to the remaining groups.",
        Parameters = Parameters.OfChange,
        Body = new(typeof(LeaveDocument)) { Example = """{"groups":[1,2]}""" },
        Responses = () =>
        [
            Responses.ChangeDone, Responses.ChangePending, Responses.Malformed, Responses.BodyStalled,
            Responses.ChangeRefused, Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute Move = new("POST", "/v1/controller/move", Resource.Change, "move")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Move a shard",
        Description = "Moves a shard to a group, where it stays until the next join or leave.",
        Parameters = Parameters.OfChange,
        Body = new(typeof(MoveDocument)) { Example = """{"shard":7,"group":2}""" },
        Responses = () =>
        [
            Responses.ChangeDone, Responses.ChangePending, Responses.Malformed, Responses.BodyStalled,
            Responses.ChangeRefused, Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute Drain = new("POST", "/v1/controller/drain", Resource.Change, "drain")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Drain nodes",
        Description = "Moves the replicas of these nodes to other nodes, so that these nodes can be stopped.",
        Parameters = Parameters.OfChange,
        Body = new(typeof(DrainDocument)) { Example = """{"nodes":["n4"]}""" },
        Responses = () =>
        [
            Responses.ChangeDone, Responses.ChangePending, Responses.Malformed, Responses.BodyStalled,
            Responses.ChangeRefused, Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute Cancel = new("POST", "/v1/controller/cancel", Resource.Change, "cancel")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Cancel a cluster change",
        Description = "Ends a pending change, which then counts as refused. No shard moves for it, and a node that was "
            + "being drained stays in the cluster. Replicas that have moved already do not move back.",
        Parameters = Parameters.OfChange,
        Body = new(typeof(CancelDocument)) { Example = """{"operation":"7c9e6679f3b24f0c8a7d1e5b90a1c2d3"}""" },
        Responses = () =>
        [
            Responses.ChangeDone, Responses.ChangePending, Responses.Malformed, Responses.BodyStalled,
            Responses.ChangeRefused, Responses.TooLarge, Responses.BodyNotTaken, Responses.IdempotencyKeyReused,
            Responses.NotKnownYet, Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute RecoveryPlan = new("GET", "/v1/recovery-plan", Resource.Recovery, "planRecovery")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Plan a recovery from a lost majority",
        Description = "Inspects the nodes that this one reaches, and changes nothing. It is refused while every group "
            + "has a majority.",
        Parameters = [Parameters.RecoveryTimeout],
        Responses = () =>
        [
            new(200, "What a recovery would do.") { Contents = [new(typeof(RecoveryPlanDocument))] },
            Responses.Malformed, new([ProblemTypes.Refused]), Responses.NothingDone,
        ],
    };

    public static readonly HttpRoute Recover = new("POST", "/v1/recover", Resource.Recovery, "recover")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Recover from a lost majority",
        Description = "Gives up the plan's lost nodes for good, and lets the cluster go on with the survivors. This "
            + "can lose acknowledged writes, but none outside the plan's `shardsAtRisk`.",
        Parameters = [Parameters.RecoveryTimeout],
        Body = new(typeof(RecoveryPlanDocument))
        {
            Example = """
                {"cluster":"5f0c1b7e9a2d4c38b6e1f4a7d3c90e25","survivors":["n1"],"lostNodes":["n2","n3"],
                "rebuiltGroups":[{"group":0,"node":"n1"},{"group":1,"node":"n1"}],"shardsAtRisk":[0,1],"emptyShards":[]}
                """,
        },
        Responses = () =>
        [
            new(200, "What was done.") { Contents = [new(typeof(RecoveryPlanDocument))] },
            Responses.Malformed, Responses.BodyStalled, Responses.ChangeRefused, Responses.TooLarge,
            Responses.BodyNotTaken, Responses.NothingDone, new([ProblemTypes.RecoveryUnfinished]),
        ],
    };

    public static readonly HttpRoute Keep = new("POST", "/v1/keep", Resource.Keep, "keepHistory")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Choose which of two histories goes on",
        Description = "If it is this node's own history, that serves, even if it had stopped. If it is one that the "
            + "node has met, its own stops and keeps its data. The choice spreads to all nodes of this history, and "
            + "can be reversed. Send the same request to a node of the other history.",
        Body = new(typeof(KeepDocument)) { Example = """{"history":"5f0c1b7e-1a2d4"}""" },
        Responses = () =>
        [
            new(200, "The choice is in effect on this node.") { Contents = [new(typeof(KeepDocument))] },
            Responses.Malformed, Responses.BodyStalled, Responses.TooLarge, new([ProblemTypes.Refused]),
            Responses.BodyNotTaken, Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute RaiseLevel = new(
        "POST", "/v1/raise-level", Resource.FeatureLevel, "raiseFeatureLevel")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Operate,
        Summary = "Raise the feature level now",
        Description = "Makes an upgrade final without the wait of `sharded-kv.raise-level-after`. No node can go back "
            + "to the previous release afterwards. It is refused unless all nodes answer and support the same level, "
            + "and it is safe to repeat.",
        Parameters = [Parameters.ChangeTimeout],
        Responses = () =>
        [
            new(200, "The level is in effect.")
            {
                Contents = [new(typeof(FeatureLevelDocument)) { Example = """{"featureLevel":50}""" }],
            },
            Responses.Malformed, new([ProblemTypes.Refused]), Responses.ChangeUnknown,
        ],
    };

    public static readonly HttpRoute Operations = new(
        "GET", "/v1/controller/operations", Resource.Operations, "listOperations")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "List cluster changes",
        Description = "Returns all pending changes and the last 64 finished ones. A cancellation is not listed, but "
            + "shows in the change that it has ended.",
        Parameters = [Parameters.ControllerRead, Parameters.Timeout],
        Responses = () =>
        [
            new(200, "The requested changes and their states.") { Contents = [new(typeof(OperationsDocument))] },
            Responses.Malformed, Responses.NotConfirmed,
        ],
    };

    public static readonly HttpRoute Operation = new(
        "GET", "/v1/controller/operations/{id}", Resource.Operations, "getOperation")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "Show a cluster change",
        Description = "Returns the state of one change.",
        Parameters = [Parameters.IdInPath, Parameters.ControllerRead, Parameters.Timeout],
        Responses = () =>
        [
            new(200, "The requested change and its state.")
            {
                Contents =
                [
                    new(typeof(OperationDocument))
                    {
                        Example = """
                            {"operation":"000000000000000000000000000000a2","kind":"move","state":"done",
                            "number":2,"asked":{"shard":1,"group":2}}
                            """,
                    },
                ],
            },
            Responses.Malformed, new([ProblemTypes.NoSuchOperation]), Responses.NotConfirmed,
        ],
    };

    public static readonly HttpRoute Query = new("GET", "/v1/controller/query", Resource.Query, "queryShardMap")
    {
        Tag = RouteTags.Cluster,
        Rule = RouteRule.Monitor,
        Summary = "Show a shard map",
        Description =
            "Returns the assignment of shards to groups in one configuration, with each group's current nodes.",
        Parameters = [Parameters.ConfigurationNumber, Parameters.ControllerRead, Parameters.Timeout],
        Responses = () =>
        [
            new(200, "The shard map.")
            {
                Contents =
                [
                    new(typeof(QueryDocument))
                    {
                        Example = """
                            {"number":1,"epoch":1,"shards":[{"shard":0,"first":0,"end":4294967296,"group":1}],
                            "groups":[{"group":1,"nodes":["n1","n2","n3"]}]}
                            """,
                    },
                ],
            },
            Responses.Malformed, new([ProblemTypes.NoSuchConfiguration]), Responses.NotConfirmed,
        ],
    };

    public static readonly ImmutableArray<HttpRoute> All =
    [
        Status, Configuration, Cut, Export, Restore, Origin, Join, Leave, Move, Drain, Cancel, RecoveryPlan, Recover,
        Keep, RaiseLevel, Operations, Operation, Query, Addresses,
    ];

    /// <param name="cut">Null for the shard as it is now.</param>
    public static string ExportTarget(int shard, string? cut) =>
        Export.PathWith(shard.ToString(CultureInfo.InvariantCulture))
        + (cut is null ? "" : $"?{QueryNames.Cut}={Uri.EscapeDataString(cut)}");
}
