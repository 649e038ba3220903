using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;
using Kind = ShardedKv.Engine.Formats.HandOffWireMessage.Types.Kind;

namespace ShardedKv.Engine.HandOff;

/// <summary>Encodes a <see cref="HandOffMessage"/> as a HandOffWireMessage (handoff.proto), and decodes it
/// again.</summary>
internal static class HandOffMessageCodec
{
    private const int RowsField = HandOffWireMessage.RowsFieldNumber;

    public static byte[] Encode(HandOffMessage message)
    {
        var otherFields = WithoutRows(message).ToByteArray();
        var rows = (message as PulledRows)?.Packed ?? (message as PulledChanges)?.Packed ?? PackedRows.None;
        var bytes = GC.AllocateUninitializedArray<byte>(otherFields.Length + rows.Size);
        var writer = new WireWriter(bytes);
        StagedRows.Write(ref writer, otherFields, RowsField, rows);
        return bytes;
    }

    /// <summary>The keys and values of the rows are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The bytes are not a valid message, or the message exceeds its
    /// limits.</exception>
    public static HandOffMessage Decode(ReadOnlyMemory<byte> bytes)
    {
        var (wire, rows) = StagedRows.Read(HandOffWireMessage.Parser, RowsField, bytes);
        Messages.CheckFormat(wire.Format, "a hand-off message");
        if (wire.Shard < 0 || wire.Number < 1 || wire.Since < 0 || wire.Until < 0 || wire.At < 0 || wire.Changed < 0)
        {
            throw new CoreFormatException(
                $"a hand-off message is invalid: shard {wire.Shard}, configuration {wire.Number}");
        }

        var (shard, number) = (new ShardId(wire.Shard), new ConfigNumber(wire.Number));
        var (since, until, at) = (new LogIndex(wire.Since), new LogIndex(wire.Until), new LogIndex(wire.At));
        var after = wire.After.Memory;
        var manifest = HandOffManifest.From(wire.Manifest);
        var refusal = (PullRefusal)wire.Refusal;
        var window = (int)Math.Min(wire.Window, HandOffBounds.WindowPiecesMax);
        var slowdown = (int)Math.Min(wire.SlowdownPercent, Slowdown.Unknown.Percent);
        return wire.Kind switch
        {
            Kind.PullRows => new PullRows(shard, number, since, after) { IsBulk = wire.IsBulk, Window = window },
            Kind.PullChanges => new PullChanges(shard, number, since, until, after)
            {
                Changed = new Revision(wire.Changed),
                Window = window,
            },
            Kind.CollectRequest => new CollectRequest(shard, number),
            Kind.PulledRows when wire.At >= Math.Max(wire.Since, 1) =>
                new PulledRows(shard, number, since, after, at, [], wire.IsEnd)
                {
                    Packed = rows,
                    Slowdown = slowdown == 0 ? null : new Slowdown(slowdown),
                },
            Kind.PulledChanges when at >= until && until >= since => new PulledChanges(
                shard, number, since, until, after, at, [], wire.SessionsFrom.Memory, wire.IsEnd, manifest)
            { Packed = rows },
            Kind.CollectAnswer => new CollectAnswer(shard, number),
            Kind.PullRefused when Enum.IsDefined(refusal) => new PullRefused(shard, number, since, refusal),
            _ => throw new CoreFormatException($"a hand-off message of kind {(int)wire.Kind} is unknown or incomplete"),
        };
    }

    private static HandOffWireMessage WithoutRows(HandOffMessage message)
    {
        HandOffWireMessage wire = message switch
        {
            PullRows pull => new()
            {
                Kind = Kind.PullRows,
                Since = pull.Since.Value,
                After = UnsafeByteOperations.UnsafeWrap(pull.After),
                IsBulk = pull.IsBulk,
            },
            PullChanges pull => new()
            {
                Kind = Kind.PullChanges,
                Since = pull.Since.Value,
                Until = pull.Until.Value,
                After = UnsafeByteOperations.UnsafeWrap(pull.After),
                Changed = pull.Changed.Value,
            },
            CollectRequest => new() { Kind = Kind.CollectRequest },
            PulledRows pulled => new()
            {
                Kind = Kind.PulledRows,
                Since = pulled.Since.Value,
                After = UnsafeByteOperations.UnsafeWrap(pulled.After),
                At = pulled.At.Value,
                IsEnd = pulled.IsEnd,
                SlowdownPercent = (uint)(pulled.Slowdown?.Percent ?? 0),
            },
            PulledChanges pulled => new()
            {
                Kind = Kind.PulledChanges,
                Since = pulled.Since.Value,
                Until = pulled.Until.Value,
                After = UnsafeByteOperations.UnsafeWrap(pulled.After),
                At = pulled.At.Value,
                SessionsFrom = UnsafeByteOperations.UnsafeWrap(pulled.SessionsFrom),
                IsEnd = pulled.IsEnd,
                Manifest = pulled.Manifest?.ToMessage(),
            },
            CollectAnswer => new() { Kind = Kind.CollectAnswer },
            PullRefused refused => new()
            {
                Kind = Kind.PullRefused,
                Since = refused.Since.Value,
                Refusal = (uint)refused.Reason,
            },
            _ => throw new InvariantException("every type of hand-off message is handled"),
        };
        wire.Format = 1;
        wire.Shard = message.Shard.Value;
        wire.Number = message.Number.Value;
        wire.Window = (uint)message.Window;
        return wire;
    }
}
