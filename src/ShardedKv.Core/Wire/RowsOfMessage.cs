using System.Collections.Immutable;

namespace ShardedKv.Core.Wire;

/// <summary>The rows of a public record, which shows them as an array although the store works on packed ones. Either
/// form is made from the other when it is first needed.</summary>
internal sealed class RowsOfMessage<TRow> : IEquatable<RowsOfMessage<TRow>>
    where TRow : struct, IPackedRow<TRow>
{
    private ImmutableArray<TRow> unpacked;
    private PackedRows? packed;

    public RowsOfMessage(ImmutableArray<TRow> rows) => unpacked = rows;

    public RowsOfMessage(PackedRows rows) => packed = rows;

    public PackedRows Packed => packed ??= RowPacker<TRow>.Pack(unpacked.AsSpan());

    public ImmutableArray<TRow> Unpacked
    {
        get
        {
            if (unpacked.IsDefault && packed is not null)
            {
                ImmutableInterlocked.InterlockedInitialize(ref unpacked, packed.IsEmpty ? [] : packed.Unpack<TRow>());
            }

            return unpacked;
        }
    }

    /// <summary>Compares by reference, as a record does with an array.</summary>
    public bool Equals(RowsOfMessage<TRow>? other) => ReferenceEquals(this, other) || Unpacked == other?.Unpacked;

    public override bool Equals(object? obj) => Equals(obj as RowsOfMessage<TRow>);

    public override int GetHashCode() => packed?.Count ?? unpacked.AsSpan().Length;
}
