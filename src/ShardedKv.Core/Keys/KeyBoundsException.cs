namespace ShardedKv.Core.Keys;

/// <summary>A key is empty or longer than <see cref="Key.BytesMax"/>.</summary>
public sealed class KeyBoundsException(int bytes)
    : ArgumentException($"A key must have 1 to {Key.BytesMax} bytes, but this one has {bytes}.")
{
    /// <summary>The length of the invalid key.</summary>
    public int Bytes { get; } = bytes;
}
