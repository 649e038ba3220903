using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// Describes a shard's change history, whose older half is always dropped as a whole. It is stored as
/// KeptChangesMessage of store.proto.
/// </summary>
/// <param name="Newer">Changes from this revision on are the newer half.</param>
/// <param name="Bytes">The size of the newer half.</param>
/// <param name="Until">When the whole history is dropped unless a node renews it, in the shard's time.</param>
internal sealed record KeptChanges(Revision Newer, long Bytes, LogTime Until)
{
    /// <summary>
    /// Writes of the parts of large values are kept without their bytes. No watcher sees them, and one upload would
    /// push all other changes out.
    /// </summary>
    public bool OmitsParts { get; init; }

    public int Size => WireWriter.SizeOfNumber(Newer.Value) + WireWriter.SizeOfNumber(Bytes)
        + WireWriter.SizeOfNumber(Until.UnixMilliseconds) + WireWriter.SizeOfNumber(OmitsParts ? 1 : 0);

    /// <summary>
    /// Returns whether the history was renewed in the last two hours. Nodes with watchers renew it every hour. If none
    /// has, a new watch renews it first, because the history could otherwise be dropped just after the watch began.
    /// </summary>
    /// <param name="time">The shard's time.</param>
    public bool WasRenewedLately(LogTime time) =>
        time.After((long)(KeepChanges.For - TimeSpan.FromHours(2)).TotalMilliseconds) <= Until;

    public void Write(ref WireWriter writer)
    {
        writer.Number(1, Newer.Value);
        writer.Number(2, Bytes);
        writer.Number(3, Until.UnixMilliseconds);
        writer.Number(4, OmitsParts ? 1 : 0);
    }

    /// <exception cref="CoreFormatException">The record is malformed.</exception>
    public static KeptChanges Read(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (revision, size, time) = (fields.Number(1), fields.Number(2), fields.Number(3));
        return revision > 0 && size >= 0 && time >= 0
            ? new KeptChanges(new Revision(revision), size, new LogTime(time)) { OmitsParts = fields.Flag(4) }
            : throw new CoreFormatException(
                $"the record of a shard's change history is invalid: {size} bytes from revision {revision}");
    }
}
