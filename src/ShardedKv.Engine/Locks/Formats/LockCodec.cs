using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Expiry;

namespace ShardedKv.Engine.Locks;

/// <summary>
/// Encodes and decodes the lock fields of requests and replies: LockTokenMessage of log.proto and LockReplyMessage of
/// reply.proto.
/// </summary>
internal static class LockCodec
{
    /// <summary>The number of the fencing token's field in RequestMessage.</summary>
    public const int HoldingField = 13;

    /// <summary>The number of the holder label's field in RequestMessage.</summary>
    public const int LabelField = 10;

    private const int HolderBytes = 16;

    /// <summary>Encodes a holder, which a lock request carries in its value field.</summary>
    public static byte[] HolderOf(LockHolder holder) => holder.Value.ToByteArray(bigEndian: true);

    /// <summary>Encodes an owner, which a <see cref="GetLock"/> carries in its value field.</summary>
    public static byte[] OwnerOf(long owner)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, owner);
        return bytes;
    }

    /// <exception cref="CoreFormatException">The value does not have the length of a holder.</exception>
    public static LockHolder ReadHolder(ReadOnlyMemory<byte> value) => value.Length == HolderBytes
        ? new LockHolder(new Guid(value.Span, bigEndian: true))
        : throw new CoreFormatException($"a lock's holder has an invalid length of {value.Length} bytes");

    /// <summary>Reads a <see cref="GetLock"/> or an <see cref="AwaitLock"/>, which are never in a log.</summary>
    /// <exception cref="CoreFormatException">The lock's name or the holder has an invalid length.</exception>
    public static KvRequest Decode(ReadOnlyMemory<byte> request)
    {
        var fields = new WireFields(request);
        var (name, holder) = (fields.Bytes(2), fields.Bytes(3));
        if (!Key.TryOf(name, out var key))
        {
            throw new CoreFormatException($"a lock's name has an invalid length of {name.Length} bytes");
        }

        return holder.Length switch
        {
            0 => new GetLock(key),
            sizeof(long) => new GetLock(key) { Owner = BinaryPrimitives.ReadInt64BigEndian(holder.Span) },
            _ => new AwaitLock(key, ReadHolder(holder)),
        };
    }

    public static int SizeOfLabel(string? label) =>
        label is null ? 0 : WireWriter.SizeOfMessage(LockLabels.BytesOf(label).Length);

    /// <summary>An empty label is written too. It makes the shard record the lock's age.</summary>
    public static void WriteLabel(ref WireWriter writer, string? label)
    {
        if (label is not null)
        {
            var bytes = LockLabels.BytesOf(label);
            writer.Message(LabelField, bytes.Length);
            writer.Raw(bytes);
        }
    }

    public static int SizeOf(LockToken? holding) =>
        holding is { } token ? WireWriter.SizeOfMessage(InnerSize(token)) : 0;

    public static void Write(ref WireWriter writer, LockToken? holding)
    {
        if (holding is { } token)
        {
            writer.Message(HoldingField, InnerSize(token));
            writer.Bytes(1, token.Lock.Span);
            writer.Number(2, token.Number);
        }
    }

    /// <summary>Decodes a fencing token. The lock's name is a slice of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The nested message, which is empty if the request has no token.</param>
    /// <exception cref="CoreFormatException">The token's name or number is invalid.</exception>
    public static LockToken? ReadToken(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return null;
        }

        var (name, number, _, _) = Read(bytes, 0);
        return number > 0
            ? new LockToken(name, number)
            : throw new CoreFormatException($"a lock token has the invalid number {number}");
    }

    /// <summary>Encodes the value field of a lock reply. The token's number goes in the reply's number field.</summary>
    public static byte[] Encode(LockToken token, TimeSpan expiresIn, int ahead)
    {
        var milliseconds = (long)expiresIn.TotalMilliseconds;
        var bytes = new byte[WireWriter.SizeOfBytes(token.Lock.Memory.Length)
            + WireWriter.SizeOfNumber(milliseconds) + WireWriter.SizeOfNumber(ahead)];
        var writer = new WireWriter(bytes);
        writer.Bytes(1, token.Lock.Span);
        writer.Number(3, milliseconds);
        writer.Number(4, ahead);
        return bytes;
    }

    /// <param name="isHeld">Whether the client that sent the request holds the lock.</param>
    /// <exception cref="CoreFormatException">The value is not in the format that <see cref="Encode"/>
    /// writes.</exception>
    public static KvReply ReadReply(bool isHeld, long number, ReadOnlyMemory<byte> value)
    {
        var (name, _, milliseconds, ahead) = Read(value, number);
        var token = new LockToken(name, number);
        var expiresIn = TimeSpan.FromMilliseconds(ExpiryField.Checked(milliseconds));
        return isHeld ? new LockHeld(token, expiresIn) : new LockTaken(token, (int)ahead, expiresIn);
    }

    private static int InnerSize(LockToken token) =>
        WireWriter.SizeOfBytes(token.Lock.Memory.Length) + WireWriter.SizeOfNumber(token.Number);

    private static (Key Name, long Number, long Milliseconds, long Ahead) Read(ReadOnlyMemory<byte> bytes, long number)
    {
        var fields = new WireFields(bytes);
        var (name, milliseconds, ahead) = (fields.Bytes(1), fields.Number(3), fields.Number(4));
        number = fields.Has(2) ? fields.Number(2) : number;
        return Key.TryOf(name, out var key) && ahead is >= 0 and <= int.MaxValue
            ? (key, number, milliseconds, ahead)
            : throw new CoreFormatException($"a lock's name has an invalid length of {name.Length} bytes");
    }
}
