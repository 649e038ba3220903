using Google.Protobuf;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Meta;

/// <summary>Records the backup that the cluster's data came from, or is still to come from.</summary>
/// <param name="IsRestoring">Whether the cluster serves nothing until a backup is restored. Either it was founded for
/// that, or an operator's restore holds it.</param>
/// <param name="Point">The name of the restore point. It is empty until one has been chosen, and if there was
/// none.</param>
/// <param name="Status">What a restore is doing, or why it has failed, for the health checks of all nodes.</param>
/// <param name="Ancestors">The lineage that this cluster's backups record. The meta group never reads it.</param>
internal sealed record OriginRecord(bool IsRestoring, string Point, string Status, ReadOnlyMemory<byte> Ancestors)
{
    public static readonly OriginRecord None = new(false, "", "", default);

    public static readonly OriginRecord Awaited = None with { IsRestoring = true };

    /// <summary>The backup for whose restore an operator holds the cluster. It is empty while that restore has written
    /// nothing, and null if there is no hold.</summary>
    public string? HeldFor { get; init; }

    /// <summary>The number of holds that have ended. A step names it, so that a late copy of one does nothing.
    /// </summary>
    public int Holds { get; init; }

    /// <summary>Whether the cluster was founded to restore a backup, and has not finished that.</summary>
    public bool IsAwaited => IsRestoring && HeldFor is null;

    /// <summary>Why the nodes are not ready; null if this record gives no reason.</summary>
    /// <remarks>They stay ready during an operator's hold, because the rows may come through a load balancer.</remarks>
    public string? Obstacle => !IsAwaited ? null
        : Status.Length > 0 ? Status
        : "the new cluster is looking for a backup to restore (sharded-kv.backup.restore-on-start)";

    /// <summary>Applies a change. Two nodes may both believe that they lead the restore, so only the first choice of a
    /// point counts.</summary>
    /// <returns>This same instance if the change does not apply.</returns>
    public OriginRecord After(ChangeOrigin change) => change.Step switch
    {
        OriginStep.Report when IsAwaited => this with { Status = change.Text },
        OriginStep.Choose when IsAwaited && Point.Length == 0 => this with { Point = change.Text },
        OriginStep.Finish when IsAwaited && Point == change.Text => new(false, Point, "", change.Ancestors),
        OriginStep.Adopt when !IsRestoring => this with { Point = change.Text, Ancestors = change.Ancestors },
        OriginStep.Hold when change.Holds == Holds && (!IsRestoring || HeldFor is "") =>
            this with { IsRestoring = true, HeldFor = change.Text },
        OriginStep.Release when change.Holds == Holds && HeldFor == change.Text =>
            this with { IsRestoring = false, HeldFor = null, Holds = Holds + 1 },
        _ => this,
    };

    public static OriginRecord Of(OriginMessage? message) => message is null
        ? None
        : new(message.IsRestoring, message.Point, message.Status, message.Ancestors.Memory)
        {
            HeldFor = message.HasHeldFor ? message.HeldFor : null,
            Holds = message.Holds,
        };

    /// <summary>Converts the record for storage.</summary>
    /// <returns>Null if the record is empty, so that the stored state stays as older versions write it.</returns>
    public OriginMessage? ToMessage()
    {
        var message = new OriginMessage
        {
            IsRestoring = IsRestoring,
            Point = Point,
            Status = Status,
            Ancestors = UnsafeByteOperations.UnsafeWrap(Ancestors),
            Holds = Holds,
        };
        if (HeldFor is not null)
        {
            message.HeldFor = HeldFor;
        }

        return message.CalculateSize() == 0 ? null : message;
    }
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

    /// <summary>Holds a running cluster for an operator's restore, first without a point and then with one.</summary>
    Hold = 5,

    /// <summary>Ends the hold with this point.</summary>
    Release = 6,
}

/// <summary>Changes the <see cref="OriginRecord"/>.</summary>
/// <param name="Text">The status for <see cref="OriginStep.Report"/>, and otherwise the point.</param>
internal sealed record ChangeOrigin(
    RequestId Request, OriginStep Step, string Text, ReadOnlyMemory<byte> Ancestors = default) : MetaCommand(Request)
{
    /// <summary>The value of <see cref="OriginRecord.Holds"/> that a hold or a release expects.</summary>
    public int Holds { get; init; }

    public static ChangeOrigin Of(RequestId request, ChangeOriginMessage message) =>
        new(request, (OriginStep)message.Step, message.Text, message.Ancestors.Memory) { Holds = message.Holds };

    public ChangeOriginMessage ToMessage() =>
        new() { Step = (int)Step, Text = Text, Holds = Holds, Ancestors = ByteString.CopyFrom(Ancestors.Span) };
}
