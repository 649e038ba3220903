using Google.Protobuf;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Meta;

/// <summary>Records the backup that the cluster's data came from, or is still to come from.</summary>
/// <param name="IsRestoring">Whether the cluster was founded to restore a backup, and serves nothing until that is
/// done. Only the cluster's first command sets it.</param>
/// <param name="Point">The name of the restore point. It is empty until one has been chosen, and if there was
/// none.</param>
/// <param name="Status">What a restore is doing, or why it has failed, for the health checks of all nodes.</param>
/// <param name="Ancestors">The lineage that this cluster's backups record. The meta group never reads it.</param>
internal sealed record OriginRecord(bool IsRestoring, string Point, string Status, ReadOnlyMemory<byte> Ancestors)
{
    public static readonly OriginRecord None = new(false, "", "", default);

    public static readonly OriginRecord Awaited = None with { IsRestoring = true };

    /// <summary>Why the cluster serves nothing; null if it is not restoring.</summary>
    public string? Obstacle => !IsRestoring ? null
        : Status.Length > 0 ? Status
        : "the new cluster is looking for a backup to restore (sharded-kv.backup.restore-on-start)";

    /// <summary>Applies a change. Two nodes may both believe that they lead the restore, so only the first choice of a
    /// point counts.</summary>
    /// <returns>This same instance if the change does not apply.</returns>
    public OriginRecord After(ChangeOrigin change) => change.Step switch
    {
        OriginStep.Report when IsRestoring => this with { Status = change.Text },
        OriginStep.Choose when IsRestoring && Point.Length == 0 => this with { Point = change.Text },
        OriginStep.Finish when IsRestoring && Point == change.Text => new(false, Point, "", change.Ancestors),
        OriginStep.Adopt when !IsRestoring => new(false, change.Text, "", change.Ancestors),
        _ => this,
    };

    public static OriginRecord Of(OriginMessage? message) =>
        message is null ? None : new(message.IsRestoring, message.Point, message.Status, message.Ancestors.Memory);

    /// <summary>Converts the record for storage.</summary>
    /// <returns>Null if the record is empty, so that the stored state stays as older versions write it.</returns>
    public OriginMessage? ToMessage() => !IsRestoring && Point.Length == 0 && Ancestors.IsEmpty ? null : new()
    {
        IsRestoring = IsRestoring,
        Point = Point,
        Status = Status,
        Ancestors = UnsafeByteOperations.UnsafeWrap(Ancestors),
    };
}

/// <summary>The kinds of change to an <see cref="OriginRecord"/>. Their numbers are stored, and must not
/// change.</summary>
internal enum OriginStep
{
    /// <summary>Sets the status of the restore that a new cluster runs when it starts.</summary>
    Report = 1,

    /// <summary>Fixes that restore's point, before its first row is written.</summary>
    Choose = 2,

    /// <summary>Ends that restore, so that the cluster begins to serve. Without a point, the target was empty.
    /// </summary>
    Finish = 3,

    /// <summary>Records a complete restore that an operator has made into the empty cluster.</summary>
    Adopt = 4,
}

/// <summary>Changes the <see cref="OriginRecord"/>.</summary>
/// <param name="Text">The status for <see cref="OriginStep.Report"/>, and otherwise the point.</param>
internal sealed record ChangeOrigin(
    RequestId Request, OriginStep Step, string Text, ReadOnlyMemory<byte> Ancestors = default) : MetaCommand(Request)
{
    public static ChangeOrigin Of(RequestId request, ChangeOriginMessage message) =>
        new(request, (OriginStep)message.Step, message.Text, message.Ancestors.Memory);

    public ChangeOriginMessage ToMessage() =>
        new() { Step = (int)Step, Text = Text, Ancestors = ByteString.CopyFrom(Ancestors.Span) };
}
