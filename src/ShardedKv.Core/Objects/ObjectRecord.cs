using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Objects;

/// <summary>The value of <see cref="ObjectKeys.Record"/>: a byte, and the key that the object is for.</summary>
/// <param name="IsGivenUp">Its parts are being deleted: no upload can make it the key's value any more.</param>
internal readonly record struct ObjectRecord(Key Owner, bool IsGivenUp)
{
    private const byte Live = 1;
    private const byte GivenUp = 2;

    public byte[] Encode() => [IsGivenUp ? GivenUp : Live, .. Owner.Span];

    /// <returns>Null: of a later version, which sees after it.</returns>
    public static ObjectRecord? Decode(ReadOnlyMemory<byte> value) =>
        value.Length > 1 && value.Span[0] is Live or GivenUp && Key.TryOf(value[1..], out var owner) ? new ObjectRecord(owner, value.Span[0] == GivenUp) : null;
}
