using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Locks;

/// <summary>
/// Describes a lock's holder or waiter for operators. It is stored as LockNoteMessage of store.proto.
/// </summary>
/// <param name="Since">When the client got the lock or began to wait, in the shard's time.</param>
internal sealed record LockNote(ReadOnlyMemory<byte> Label, LogTime Since)
{
    private int Size => WireWriter.SizeOfBytes(Label.Length) + WireWriter.SizeOfNumber(Since.UnixMilliseconds);

    public static int SizeOf(LockNote? note) => note is null ? 0 : WireWriter.SizeOfMessage(note.Size);

    public static void Write(ref WireWriter writer, int field, LockNote? note)
    {
        if (note is not null)
        {
            writer.Message(field, note.Size);
            writer.Bytes(1, note.Label.Span);
            writer.Number(2, note.Since.UnixMilliseconds);
        }
    }

    public static LockNote Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return new LockNote(Label: fields.Bytes(1), Since: new LogTime(fields.Number(2)));
    }
}
