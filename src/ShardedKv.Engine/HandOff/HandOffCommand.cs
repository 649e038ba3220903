using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.HandOff;

/// <summary>A command that a hand-off writes to the log of its source or target group. All subtypes are in this
/// file.</summary>
/// <remarks>A command may arrive late or more than once. It therefore affects only the shard generation that it names,
/// whichever configuration its group has reached.</remarks>
internal abstract record HandOffCommand
{
    private protected HandOffCommand(ShardId shard, ConfigNumber number)
    {
        Shard = shard;
        Number = number;
    }

    public ShardId Shard { get; }

    /// <summary>The number of the configuration that moves the shard. It is also the shard's generation in the
    /// target.</summary>
    public ConfigNumber Number { get; }
}

/// <summary>Stores rows from the source in the target, if the copy's cursor equals <paramref name="Expected"/>. If the
/// move is only announced, the first such command creates the shard's generation.</summary>
/// <param name="Expected">The cursor for which the rows were requested, or null if nothing had been copied.</param>
/// <param name="Rows">The rows in key order. If there are several, they take at most
/// <see cref="HandOffBounds.BulkChunkBytesMax"/> when encoded.</param>
/// <param name="SessionsFrom">The source has no session row before this key, so the target deletes its copies of such
/// rows. Null leaves the sessions alone.</param>
internal sealed record Stage(
    ShardId Shard, ConfigNumber Number, CopyCursor? Expected, CopyCursor Next, ImmutableArray<StagedRow> Rows,
    ReadOnlyMemory<byte>? SessionsFrom)
    : HandOffCommand(Shard, Number)
{
    private readonly RowsOfMessage<StagedRow> rows = new(Rows);

    /// <summary>The rows in key order.</summary>
    public ImmutableArray<StagedRow> Rows { get => rows.Unpacked; init => rows = new(value); }

    /// <summary>The same rows, in the form in which the store handles them.</summary>
    internal PackedRows Packed { get => rows.Packed; init => rows = new(value); }
}

/// <summary>Restarts a copy by deleting the target's copied rows. It is used when the source's log no longer has the
/// missing changes, or when the copy does not match the source's hash.</summary>
internal sealed record StageAgain(ShardId Shard, ConfigNumber Number, CopyCursor Expected)
    : HandOffCommand(Shard, Number);

/// <summary>Completes a copy in the target, if its hash matches the manifest's. The target serves the shard from this
/// entry on, and must tell the source to <see cref="Collect"/> it.</summary>
internal sealed record Install(ShardId Shard, ConfigNumber Number, HandOffManifest Manifest)
    : HandOffCommand(Shard, Number);

/// <summary>Deletes the frozen shard in the source, after the target has installed it.</summary>
internal sealed record Collect(ShardId Shard, ConfigNumber Number) : HandOffCommand(Shard, Number);

/// <summary>Records in the target that the source has deleted the shard, which ends the
/// <see cref="CollectDuty"/>.</summary>
internal sealed record Collected(ShardId Shard, ConfigNumber Number) : HandOffCommand(Shard, Number);
