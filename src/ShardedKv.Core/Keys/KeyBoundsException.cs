namespace ShardedKv.Core.Keys;

/// <summary>A key is empty or longer than <see cref="Key.BytesMax"/>.</summary>
public sealed class KeyBoundsException(int bytes)
    : ArgumentException($"A key has 1 to {Key.BytesMax} bytes; this one has {bytes}.")
{
    /// <summary>The length of the invalid key.</summary>
    public int Bytes { get; } = bytes;
}
