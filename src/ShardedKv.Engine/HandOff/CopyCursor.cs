using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Records, in the target's store, how far the copy of a shard has progressed. Its indexes refer to the
/// source's log.</summary>
/// <param name="Since">The copied rows include all changes up to this index. Every row that changed after it is fetched
/// again, even if the row was first read later.</param>
/// <param name="Until">The index at which the current round of changes ends, if only part of that round has arrived.
/// Zero otherwise.</param>
/// <param name="After">The key of the last copied row, in the form of <see cref="StagedRow.Key"/>. Empty if no row of
/// the current round has been copied.</param>
internal sealed record CopyCursor(CopyPhase Phase, LogIndex Since, LogIndex Until, ReadOnlyMemory<byte> After)
{
    /// <summary>The revision of the last copied row of the change history that the shard keeps for watchers. Those rows
    /// are immutable, so only later ones are missing.</summary>
    public Revision Changed { get; init; }

    /// <summary>Creates the cursor of a copy that has all rows, and all changes up to
    /// <paramref name="since"/>.</summary>
    public static CopyCursor ChangesFrom(LogIndex since) => new(CopyPhase.Changes, since, LogIndex.Zero, default);

    public bool Equals(CopyCursor? other) =>
        other is not null && Phase == other.Phase && Since == other.Since && Until == other.Until
        && Changed == other.Changed && After.Span.SequenceEqual(other.After.Span);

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
