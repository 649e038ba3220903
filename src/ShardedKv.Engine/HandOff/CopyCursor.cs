using Google.Protobuf;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Core.HandOff;

/// <summary>How far the copy of a shard has come, in its target's store. Indexes are of the source's log.</summary>
/// <param name="Since">The copied rows have all changes up to there. What was changed after it is fetched again, even
/// if a row was read later.</param>
/// <param name="Until">Of a round of changes that came in part: it brings those up to there. Zero otherwise.</param>
/// <param name="After">The last row of the part that is copied, as <see cref="StagedRow.Key"/>; empty: none is of this round.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CopyCursor(CopyPhase Phase, LogIndex Since, LogIndex Until, ReadOnlyMemory<byte> After)
{
    /// <summary>The last change that is copied, of those that the shard tells watchers. Such a row never changes, so what comes after it is all that is missing.</summary>
    public Revision Changed { get; init; }

    /// <summary>All rows are there, and the changes up to <paramref name="since"/>.</summary>
    public static CopyCursor ChangesFrom(LogIndex since) => new(CopyPhase.Changes, since, LogIndex.Zero, default);

    public bool Equals(CopyCursor? other) =>
        other is not null && Phase == other.Phase && Since == other.Since && Until == other.Until && Changed == other.Changed && After.Span.SequenceEqual(other.After.Span);

    public override int GetHashCode() => HashCode.Combine(Phase, Since, Until, After.Length);

    public override string ToString() =>
        $"{Phase} since {Since}{(Until == LogIndex.Zero ? "" : $" until {Until}")}{(After.IsEmpty ? "" : $" after {Convert.ToHexString(After.Span)}")}";

    internal CopyCursorMessage ToMessage() => new()
    {
        Phase = (uint)Phase,
        Since = Since.Value,
        Until = Until.Value,
        After = UnsafeByteOperations.UnsafeWrap(After),
        Changed = Changed.Value,
    };

    /// <returns>Null if the message is absent.</returns>
    /// <exception cref="CoreFormatException">The message is not a valid cursor.</exception>
    internal static CopyCursor? From(CopyCursorMessage? message)
    {
        if (message is null)
        {
            return null;
        }

        // A partial copy of the rows names its last row. A partial round of changes names its last row and its end.
        var phase = (CopyPhase)message.Phase;
        var isConsistent = phase switch
        {
            CopyPhase.Rows => !message.After.IsEmpty && message.Until == 0,
            CopyPhase.Changes => message.After.IsEmpty ? message.Until == 0 : message.Until > message.Since,
            _ => false,
        };
        if (!isConsistent || message.Since <= 0 || message.Changed < 0)
        {
            throw new CoreFormatException("the bytes are not a valid hand-off cursor");
        }

        return new CopyCursor(phase, new LogIndex(message.Since), new LogIndex(message.Until), message.After.Memory)
        {
            Changed = new Revision(message.Changed),
        };
    }
}
