using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Entities;

/// <summary>Reads an entity's head, a snapshot and the first events after it, linearizably and all from one state of
/// the store. The reply is <see cref="EntityRecovered"/>.</summary>
/// <param name="Key">The partition's <see cref="PartitionLayout.Tip"/>.</param>
/// <param name="Encoded">An <see cref="EntityQuery"/>.</param>
internal sealed record RecoverEntity(Key Key, ReadOnlyMemory<byte> Encoded) : KvRequest(Key)
{
    public override bool IsWrite => false;

    internal override ReadTier? ReadAt => ReadTier.Linearizable;

    internal override RequestType Type => RequestTypes.RecoverEntity;

    internal override Operands Operands => new(Encoded);

    internal override IEnumerable<Touch> OwnFootprint =>
        PartitionLayout.OfTip(Key.Memory) is { } partition && EntityQuery.TryDecode(Encoded) is { Id: var id }
        && Key.TryOf(partition.Events(id.Span), out var events)
            ?
            [
                Touch.OfKey(Key.Of(partition.Head(id.Span)), Access.Read),
                Touch.OfRange(KeyRange.Prefix(Key.Of(partition.Snapshot(id.Span))), Access.Read),
                Touch.OfRange(KeyRange.Prefix(events), Access.Read),
            ]
            : [Touch.OfKey(Key, Access.Read)];
}

/// <summary>The snapshots of which a recovery wants the newest. All bounds are inclusive, and times are ticks.
/// </summary>
internal readonly record struct SnapshotBounds(long FirstNumber, long LastNumber, long FirstTime, long LastTime)
{
    public bool HasTime(long time) => time >= FirstTime && time <= LastTime;
}

/// <summary>The content of <see cref="RecoverEntity"/>, which is an EntityQueryMessage of log.proto.</summary>
/// <param name="Id">The persistence ID in UTF-8.</param>
/// <param name="From">The first event that is wanted if no snapshot is found.</param>
/// <param name="To">The last event that is wanted.</param>
/// <param name="Snapshots">Null wants no snapshot.</param>
internal sealed record EntityQuery(ReadOnlyMemory<byte> Id, long From, long To, SnapshotBounds? Snapshots)
{
    /// <returns>Null if the bytes are no valid query.</returns>
    public static EntityQuery? TryDecode(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var fields = new WireFields(bytes);
            SnapshotBounds? snapshots =
                fields.Flag(4) ? new(fields.Number(5), fields.Number(6), fields.Number(7), fields.Number(8)) : null;
            return fields.Bytes(1) is { Length: > 0 and <= EntityWrite.IdBytesMax } id
                ? new(id, fields.Number(2), fields.Number(3), snapshots)
                : null;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    public byte[] Encode()
    {
        var (first, last, firstTime, lastTime) = Snapshots.GetValueOrDefault();
        ReadOnlySpan<long> numbers = [From, To, Snapshots is null ? 0 : 1, first, last, firstTime, lastTime];
        var size = WireWriter.SizeOfBytes(Id.Length);
        foreach (var number in numbers)
        {
            size += WireWriter.SizeOfNumber(number);
        }

        var bytes = new byte[size];
        var writer = new WireWriter(bytes);
        writer.Bytes(1, Id.Span);
        for (var place = 0; place < numbers.Length; place++)
        {
            writer.Number(2 + place, numbers[place]);
        }

        return bytes;
    }
}
