using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>A message between the source and the target of a hand-off. All subtypes are in this file.</summary>
/// <remarks>Messages may be lost or reordered, and the target retries its requests. An answer repeats the position that
/// was requested, so that the target can recognize a late one.</remarks>
internal abstract record HandOffMessage
{
    private protected HandOffMessage(ShardId shard, ConfigNumber number)
    {
        Shard = shard;
        Number = number;
    }

    public ShardId Shard { get; }

    /// <summary>The number of the configuration that moves the shard.</summary>
    public ConfigNumber Number { get; }

    /// <summary>In a request for rows or changes, the number of pieces that the source may send from the requested
    /// position on, including those that it has already sent ahead. 0 asks for exactly one piece, which is all that an
    /// older source ever sends.</summary>
    internal int Window { get; init; }

    /// <summary>In a piece of rows, how much copying slows the source's clients down. The source's leader notes it on
    /// the request, from which the answer takes it.</summary>
    internal Slowdown? Slowdown { get; init; }
}

/// <summary>Asks the source for the rows that follow the key <paramref name="After"/>.</summary>
/// <param name="Since">The source's log index up to which the copied rows are current, or zero in the first
/// request.</param>
internal sealed record PullRows(ShardId Shard, ConfigNumber Number, LogIndex Since, ReadOnlyMemory<byte> After)
    : HandOffMessage(Shard, Number)
{
    /// <summary>The answer may be as large as <see cref="HandOffBounds.BulkChunkBytesMax"/>.</summary>
    internal bool IsBulk { get; init; }
}

/// <summary>Asks the source for the rows that its log changed in (<paramref name="Since"/>, <paramref name="Until"/>],
/// starting after the key <paramref name="After"/>.</summary>
/// <param name="Until">Zero lets the source choose where the round ends.</param>
internal sealed record PullChanges(
    ShardId Shard, ConfigNumber Number, LogIndex Since, LogIndex Until, ReadOnlyMemory<byte> After)
    : HandOffMessage(Shard, Number)
{
    /// <summary>See <see cref="CopyCursor.Changed"/>. The source sends the watchers' change history after this
    /// revision, whichever log entries produced it.</summary>
    public Revision Changed { get; init; }
}

/// <summary>Tells the source that the target has installed the shard, so that the source deletes it.</summary>
internal sealed record CollectRequest(ShardId Shard, ConfigNumber Number) : HandOffMessage(Shard, Number);

/// <summary>Answers <see cref="PullRows"/>.</summary>
/// <param name="At">The log index of the snapshot from which the rows were read. It is not below
/// <paramref name="Since"/>.</param>
/// <param name="Rows">The rows in key order. None of them is a deletion.</param>
/// <param name="IsEnd">No rows come after these.</param>
internal sealed record PulledRows(
    ShardId Shard, ConfigNumber Number, LogIndex Since, ReadOnlyMemory<byte> After, LogIndex At,
    ImmutableArray<StagedRow> Rows, bool IsEnd)
    : HandOffMessage(Shard, Number)
{
    private readonly RowsOfMessage<StagedRow> rows = new(Rows);

    /// <summary>The rows in key order.</summary>
    public ImmutableArray<StagedRow> Rows { get => rows.Unpacked; init => rows = new(value); }

    /// <summary>The same rows, in the form in which the store handles them.</summary>
    internal PackedRows Packed { get => rows.Packed; init => rows = new(value); }
}

/// <summary>Answers <see cref="PullChanges"/> with every row that the entries touch, as the source's store has it at
/// <paramref name="At"/>.</summary>
/// <param name="Until">The requested end of the round, or the end that the source chose if the request had
/// zero.</param>
/// <param name="At">The log index of the snapshot from which the rows were read. It is not below
/// <paramref name="Until"/>.</param>
/// <param name="SessionsFrom">The source has no session row before this key.</param>
/// <param name="IsEnd">True if this is the last piece of the round.</param>
/// <param name="Manifest">Null unless the shard is frozen and these rows complete the copy.</param>
internal sealed record PulledChanges(
    ShardId Shard,
    ConfigNumber Number,
    LogIndex Since,
    LogIndex Until,
    ReadOnlyMemory<byte> After,
    LogIndex At,
    ImmutableArray<StagedRow> Rows,
    ReadOnlyMemory<byte> SessionsFrom,
    bool IsEnd,
    HandOffManifest? Manifest) : HandOffMessage(Shard, Number)
{
    private readonly RowsOfMessage<StagedRow> rows = new(Rows);

    /// <summary>The rows in key order.</summary>
    public ImmutableArray<StagedRow> Rows { get => rows.Unpacked; init => rows = new(value); }

    /// <summary>The same rows, in the form in which the store handles them.</summary>
    internal PackedRows Packed { get => rows.Packed; init => rows = new(value); }
}

/// <summary>Answers <see cref="CollectRequest"/>: the source no longer has any data of this hand-off.</summary>
internal sealed record CollectAnswer(ShardId Shard, ConfigNumber Number) : HandOffMessage(Shard, Number);

/// <summary>Refuses any of the target's requests.</summary>
/// <param name="Since">The index from the request, or zero if the request had none.</param>
internal sealed record PullRefused(ShardId Shard, ConfigNumber Number, LogIndex Since, PullRefusal Reason)
    : HandOffMessage(Shard, Number);
