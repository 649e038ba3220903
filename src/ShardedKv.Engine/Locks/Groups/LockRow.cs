using System.Collections.Immutable;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Locks;

/// <summary>A lock as its own shard has it; or, without a holder, what a shard remembers of one whose token a request carried. Stored as a value's row is: the token in the place of the
/// revision, <paramref name="Due"/> in that of the expiry, and a LockMessage of store.proto in that of the value.</summary>
/// <param name="Token">The newest: the revision of its own shard that getting it took.</param>
/// <param name="Due">In the shard's time: when the lock goes to the next, or nothing has to be remembered any more.</param>
internal sealed record LockRow(long Token, LogTime Due)
{
    public LockHolder? Holder { get; init; }

    /// <summary>Null if the holder asked below the feature level of labels.</summary>
    public LockNote? Note { get; init; }

    /// <summary>The holder cannot renew the lock. It keeps it until it releases it, or until <see cref="Due"/>.
    /// </summary>
    public bool IsRevoked { get; init; }

    /// <summary>In the order of their arrival.</summary>
    public ImmutableList<LockWaiter> Line { get; init; } = [];

    public byte[] Encode()
    {
        var waiters = Line.ConvertAll(waiter => waiter.Encode());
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
            Line = line.ToImmutable(),
        };
    }
}

/// <param name="For">How long it asks for the lock.</param>
/// <param name="Until">In the shard's time: how long the place is kept.</param>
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
        Guid holder = default;
        LockNote? note = null;
        long milliseconds = 0, until = 0;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    holder = reader.ReadId(type);
                    break;
                case 2:
                    milliseconds = reader.ReadNumber(type);
                    break;
                case 3:
                    until = reader.ReadNumber(type);
                    break;
                case 4:
                    note = LockNote.Decode(reader.ReadBytes(type));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return new LockWaiter(new LockHolder(holder), TimeSpan.FromMilliseconds(milliseconds), new LogTime(until))
        {
            Note = note,
        };
    }
}
