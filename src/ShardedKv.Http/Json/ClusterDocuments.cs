using System.Text.Json.Serialization;
using ShardedKv.Http.Routes;

namespace ShardedKv.Http.Json;

[Document("Join", "Either `groups`, or `count` and `replicas`.", IsClosed = true)]
internal sealed class JoinDocument
{
    [Field("The nodes of each new group, with the preferred leader first.", LengthMin = 1)]
    public string[][]? Groups { get; set; }

    [Field("How many groups to make on nodes that the cluster chooses.", Minimum = 1)]
    public int? Count { get; set; }

    [Field("The number of replicas in each new group.", Minimum = 1)]
    public int? Replicas { get; set; }
}

[Document("Leave", "The groups to remove.", IsClosed = true)]
internal sealed class LeaveDocument
{
    [Field("Their numbers.", Minimum = 0)]
    [JsonRequired]
    public int[] Groups { get; set; } = [];
}

[Document("Move", "A shard and its destination group.", IsClosed = true)]
internal sealed class MoveDocument
{
    [Field("The shard's number.", Minimum = 0)]
    [JsonRequired]
    public int Shard { get; set; }

    [Field("The group's number.", Minimum = 0)]
    [JsonRequired]
    public int Group { get; set; }
}

[Document("Drain", "The nodes to drain.", IsClosed = true)]
internal sealed class DrainDocument
{
    [Field("Their names.", LengthMin = 1)]
    [JsonRequired]
    public string[] Nodes { get; set; } = [];
}

[Document("Cancel", "The change to cancel.", IsClosed = true)]
internal sealed class CancelDocument
{
    [Field("Its id.", Form = nameof(ValueForms.OperationId))]
    [JsonRequired]
    public string Operation { get; set; } = "";
}

[Document("Cut", "The state of all shards at one instant.")]
internal sealed class CutDocument
{
    [Field("Every shard of the cluster.")]
    [JsonRequired]
    public CutShardDocument[] Shards { get; set; } = [];
}

[Document("CutShard", "One shard of a cut.")]
internal sealed class CutShardDocument
{
    [Field("The shard's number.", Minimum = 0)]
    [JsonRequired]
    public int Shard { get; set; }

    [Field("The value for the parameter `cut` of its export. Shards that are kept together have the same.")]
    [JsonRequired]
    public string Cut { get; set; } = "";
}

[Document("Origin", "The restore point that a cluster was restored from.")]
internal sealed class OriginDocument
{
    [Field("The id of the restore point or single backup.")]
    [JsonRequired]
    public string Point { get; set; } = "";

    [Field("For the backup's cluster and each that it descends from: its id, or, after a complete restore of a point, "
        + "the name of its newest manifest and `alive/CLUSTER/STAMP` for its sign of life.")]
    [JsonRequired]
    public string[] Ancestors { get; set; } = [];

    [Field("If present, no origin is recorded. True makes all requests but the parts of a restore wait, and false ends "
        + "that. The point is empty until the restore writes.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Holds { get; set; }
}

[Document("Keep", "The choice between two histories.")]
internal sealed class KeepDocument
{
    [Field("The name of the history that is to go on, as the cluster's health shows it.")]
    [JsonRequired]
    public string History { get; set; } = "";

    [Field("Only in the response: true if the node's own history goes on, and false if it has stopped.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Serves { get; set; }
}

[Document("FeatureLevel", "The cluster's feature level.")]
internal sealed class FeatureLevelDocument
{
    [Field("The level that is in effect.", Minimum = 1)]
    [JsonRequired]
    public int FeatureLevel { get; set; }
}

[Document("Restored", "The progress of a restore.")]
internal sealed class RestoredDocument
{
    [Field("Rows of the message that are in the shard.", Minimum = 0)]
    [JsonRequired]
    public long Rows { get; set; }
}
