namespace ShardedKv.Engine.Store;

/// <summary>The range of stored keys from First up to, but not including, End.</summary>
internal readonly record struct StoreRange(byte[] First, byte[] End)
{
    public bool Contains(ReadOnlySpan<byte> key) =>
        key.SequenceCompareTo(First) >= 0 && key.SequenceCompareTo(End) < 0;

    internal bool Overlaps(StoreRange other) =>
        First.AsSpan().SequenceCompareTo(other.End) < 0 && other.First.AsSpan().SequenceCompareTo(End) < 0;
}
