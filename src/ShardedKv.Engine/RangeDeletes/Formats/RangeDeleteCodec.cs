using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Scans;

namespace ShardedKv.Engine.RangeDeletes;

/// <summary>Encodes a <see cref="DeleteRange"/> and its steps: KeyRangeMessage and DeleteKeysMessage in log.proto.
/// </summary>
internal static class RangeDeleteCodec
{
    public static byte[] ValueOf(DeleteRange request) =>
        new KeyRangeMessage { From = Bytes(request.Range.From), To = Bytes(request.Range.To) }.ToByteArray();

    public static byte[] ValueOf(DeleteKeys step) =>
        new DeleteKeysMessage { Keys = { step.Keys.Select(key => Bytes(key)) }, Next = Bytes(step.Next) }.ToByteArray();

    /// <param name="request">A whole RequestMessage.</param>
    /// <exception cref="CoreFormatException">The bytes are not a valid request.</exception>
    public static DeleteRange Decode(ReadOnlyMemory<byte> request)
    {
        try
        {
            var message = RequestMessage.Parser.ParseFrom(request.Span);
            var bounds = KeyRangeMessage.Parser.ParseFrom(message.Value);
            var range = new KeyRange(ScanCodec.KeyOf(bounds.From.Memory), ScanCodec.KeyOf(bounds.To.Memory));
            return (range == KeyRange.All ? DeleteRange.All : new DeleteRange(range)) with
            {
                Holding = LockCodec.ReadToken(message.Holding?.ToByteArray()),
            };
        }
        catch (InvalidProtocolBufferException malformed)
        {
            throw new CoreFormatException("a request to delete a range is malformed", malformed);
        }
    }

    /// <param name="key">The key that routes the step.</param>
    /// <returns>Null if the value is not a valid step.</returns>
    public static DeleteKeys? ReadStep(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        try
        {
            var step = DeleteKeysMessage.Parser.ParseFrom(value.Span);
            return Key.TryOf(key, out var routed) && step.Keys.All(one => Key.TryOf(one.Memory, out _))
                ? new(routed, [.. step.Keys.Select(one => Key.Of(one.Memory))], ScanCodec.KeyOf(step.Next.Memory))
                : null;
        }
        catch (Exception malformed) when (malformed is InvalidProtocolBufferException or CoreFormatException)
        {
            return null;
        }
    }

    private static ByteString Bytes(Key? key) => UnsafeByteOperations.UnsafeWrap(key?.Memory ?? default);
}
