using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Locks;

/// <summary>
/// The stored state of a named lock. In the lock's own shard the row has a holder. In other shards it has none, and
/// only records the highest fencing token that the shard has seen for the lock.
/// </summary>
/// <remarks>
/// The row has the format of a <see cref="ValueRow"/>. The token is stored as the revision, <see cref="Due"/> as the
/// expiry time, and a LockMessage of store.proto as the value.
/// </remarks>
/// <param name="Token">The newest fencing token, which is the revision of the lock's shard at which the lock was
/// granted.</param>
/// <param name="Due">When the lock expires, or when another shard may forget the token, in the shard's time.</param>
internal sealed record LockRow(long Token, LogTime Due)
{
    public LockHolder? Holder { get; init; }

    /// <summary>Null if the lock was requested before the cluster's feature level supported labels.</summary>
    public LockNote? Note { get; init; }

    /// <summary>
    /// Whether the holder is barred from renewing the lock. It keeps the lock until it releases it, or until
    /// <see cref="Due"/>.
    /// </summary>
    public bool IsRevoked { get; init; }

    /// <summary>The queue of waiters, in order of arrival.</summary>
    public ImmutableList<LockWaiter> Waiters { get; init; } = [];

    public byte[] Encode()
    {
        var waiters = Waiters.ConvertAll(waiter => waiter.Encode());
        var bytes = new byte[(Holder is null ? 0 : WireWriter.SizeOfMessage(16))
            + waiters.Sum(waiter => WireWriter.SizeOfMessage(waiter.Length))
            + LockNote.SizeOf(Note)
            + WireWriter.SizeOfNumber(IsRevoked ? 1 : 0)];
        var writer = new WireWriter(bytes);
        if (Holder is { } holder)
        {
            writer.Id(1, holder.Value);
        }

        foreach (var waiter in waiters)
        {
            writer.Message(2, waiter.Length);
            writer.Raw(waiter);
        }

        LockNote.Write(ref writer, 3, Note);
        writer.Number(4, IsRevoked ? 1 : 0);
        return ValueRow.Write(new Revision(Token), bytes, default, Due);
    }

    public static LockRow Decode(ReadOnlyMemory<byte> row)
    {
        LockHolder? holder = null;
        LockNote? note = null;
        var isRevoked = false;
        var line = ImmutableList.CreateBuilder<LockWaiter>();
        var reader = new WireReader(ValueRow.ValueOf(row));
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    holder = new LockHolder(reader.ReadId(type));
                    break;
                case 2:
                    line.Add(LockWaiter.Decode(reader.ReadBytes(type)));
                    break;
                case 3:
                    note = LockNote.Decode(reader.ReadBytes(type));
                    break;
                case 4:
                    isRevoked = reader.ReadNumber(type) != 0;
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        var expiry = ValueRow.ExpiryOf(row) ?? throw new CoreFormatException("a stored lock has no expiry time");
        return new LockRow(ValueRow.RevisionOf(row).Value, expiry)
        {
            Holder = holder,
            Note = note,
            IsRevoked = isRevoked,
            Waiters = line.ToImmutable(),
        };
    }
}

/// <summary>A client that waits in a lock's queue.</summary>
/// <param name="For">The TTL for which the client has requested the lock.</param>
/// <param name="Until">When the client drops out of the queue unless it asks again, in the shard's time.</param>
internal sealed record LockWaiter(LockHolder Holder, TimeSpan For, LogTime Until)
{
    public LockNote? Note { get; init; }

    public byte[] Encode()
    {
        var milliseconds = (long)For.TotalMilliseconds;
        var bytes = new byte[WireWriter.SizeOfMessage(16) + WireWriter.SizeOfNumber(milliseconds)
            + WireWriter.SizeOfNumber(Until.UnixMilliseconds) + LockNote.SizeOf(Note)];
        var writer = new WireWriter(bytes);
        writer.Id(1, Holder.Value);
        writer.Number(2, milliseconds);
        writer.Number(3, Until.UnixMilliseconds);
        LockNote.Write(ref writer, 4, Note);
        return bytes;
    }

    public static LockWaiter Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var holder = new LockHolder(fields.Id(1) ?? default);
        return new LockWaiter(holder, TimeSpan.FromMilliseconds(fields.Number(2)), new LogTime(fields.Number(3)))
        {
            Note = fields.BytesOrNull(4) is { } note ? LockNote.Decode(note) : null,
        };
    }
}
