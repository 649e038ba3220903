using System.Text.Json.Serialization;

namespace ShardedKv.Http.Json;

[Document("Backups", "The state of scheduled backups, by the settings of the node that answers.")]
internal sealed class BackupsDocument
{
    [Field("True if `sharded-kv.backup.target` is set. Otherwise all other members are absent.")]
    [JsonRequired]
    public bool Scheduled { get; set; }

    [Field("The directory or bucket of the restore points, without credentials.")]
    public string? Target { get; set; }

    [Field("True if new restore points are encrypted.")]
    public bool? Encrypted { get; set; }

    [Field("The milliseconds between restore points.")]
    public long? IntervalMs { get; set; }

    [Field("The milliseconds for which a restore point is kept.")]
    public long? KeepForMs { get; set; }

    [Field("The cluster's newest 20 restore points, the newest first. Absent if the target could not be read.")]
    public RestorePointDocument[]? Points { get; set; }

    [Field("The number of all restore points of the cluster. Absent if the target could not be read.")]
    public int? PointCount { get; set; }

    [Field("Why the target could not be read. Absent if it could.")]
    public string? TargetFault { get; set; }

    [Field("The latest attempt that failed. A node forgets its failures when it restarts.")]
    public BackupFailureDocument? LastFailure { get; set; }

    [Field("The nodes that did not answer, and whose failures are therefore missing.")]
    public string[]? MissingNodes { get; set; }
}

[Document("RestorePoint", "A state of the cluster that can be restored.")]
internal sealed class RestorePointDocument
{
    [Field("The point's id.")]
    [JsonRequired]
    public string Id { get; set; } = "";

    [Field("When it was taken.")]
    [JsonRequired]
    public DateTimeOffset Time { get; set; }

    [Field("The milliseconds since then, by the clock of the node that answers.")]
    [JsonRequired]
    public long AgeMs { get; set; }

    [Field("The number of its keys. Absent if it has a `fault`.")]
    public long? Keys { get; set; }

    [Field("The bytes that it has added to the target. Absent if it has a `fault`.")]
    public long? NewBytes { get; set; }

    [Field("True if it has the users, roles and tokens. Absent if it has a `fault`.")]
    public bool? HasUsers { get; set; }

    [Field("What is known to be wrong with it, such as `is damaged`. Absent if nothing is.")]
    public string? Fault { get; set; }
}

[Document("BackupFailure", "An attempt to take a restore point that has failed.")]
internal sealed class BackupFailureDocument
{
    [Field("The node that made the attempt.")]
    [JsonRequired]
    public string Node { get; set; } = "";

    [Field("When it failed.")]
    [JsonRequired]
    public DateTimeOffset Time { get; set; }

    [Field("Why it failed.")]
    [JsonRequired]
    public string Reason { get; set; } = "";
}
