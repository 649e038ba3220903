using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Collections;

/// <summary>What the groups' parts of one lookup share.</summary>
internal sealed class LookupScope(Lookup lookup, KeyHashing hashing)
{
    public const int UsualWorkMax = 500_000;

    public Lookup Lookup => lookup;

    public KeyHashing Hashing => hashing;

    /// <summary>How many index rows, or values that cost as much, one request reads in each group.</summary>
    public int WorkMax { get; init; } = UsualWorkMax;

    /// <inheritdoc cref="IndexRows.StartOf"/>
    public byte[] Start { get; } = IndexRows.StartOf(lookup.Keys.Name.Span);

    /// <summary>What the keys of the collection's values begin with.</summary>
    public Key Values { get; } = lookup.Keys.Value([]);

    /// <param name="id">As <see cref="IndexPlace.EncodedIdOf"/>.</param>
    public byte[] ValueKeyOf(ReadOnlySpan<byte> id)
    {
        byte[] key = [.. Values.Span, .. id];
        IndexPlace.DecodeId(id, key.AsSpan(^id.Length..));
        return key;
    }
}
