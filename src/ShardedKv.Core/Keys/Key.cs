using System.Text;

namespace ShardedKv.Core.Keys;

/// <summary>
/// A key of 1 to <see cref="BytesMax"/> bytes. Keys are ordered as sequences of unsigned bytes. Create one with
/// <see cref="FromText"/> or <see cref="Of"/>.
/// </summary>
/// <remarks>
/// A cluster can have a lower limit (<see cref="StoreLimits.KeyBytesMax"/>). The default value is empty and is not a
/// valid key.
/// </remarks>
public readonly struct Key : IEquatable<Key>, IComparable<Key>
{
    /// <summary>The longest key that any cluster allows: 4,096 bytes.</summary>
    public const int BytesMax = 4096;

    private Key(ReadOnlyMemory<byte> memory) => Memory = memory;

    public ReadOnlyMemory<byte> Memory { get; }

    public ReadOnlySpan<byte> Span => Memory.Span;

    /// <summary>
    /// The hash of the whole key. In a cluster with hash tags, use
    /// <see cref="Keys.RoutingKey.Of(ReadOnlySpan{byte},KeyHashing)"/> to get the hash that selects the shard.
    /// </summary>
    public RoutingKey RoutingKey => RoutingKey.Of(Memory.Span);

    /// <summary>Creates a key from bytes without copying them. Do not modify the bytes afterwards.</summary>
    /// <exception cref="KeyBoundsException">
    /// <paramref name="bytes"/> is empty or longer than <see cref="BytesMax"/>.
    /// </exception>
    public static Key Of(ReadOnlyMemory<byte> bytes) =>
        TryOf(bytes, out var key) ? key : throw new KeyBoundsException(bytes.Length);

    /// <summary>Creates a key from bytes without copying them. Do not modify the bytes afterwards.</summary>
    /// <returns>False if <paramref name="bytes"/> is empty or longer than <see cref="BytesMax"/>.</returns>
    public static bool TryOf(ReadOnlyMemory<byte> bytes, out Key key)
    {
        var fits = bytes.Length is >= 1 and <= BytesMax;
        key = fits ? new Key(bytes) : default;
        return fits;
    }

    /// <summary>Creates a key from the UTF-8 encoding of a text.</summary>
    /// <exception cref="KeyBoundsException">
    /// The text is empty, or its encoding is longer than <see cref="BytesMax"/> bytes.
    /// </exception>
    public static Key FromText(string text) => Of(Encoding.UTF8.GetBytes(text));

    public int CompareTo(Key other) => Span.SequenceCompareTo(other.Span);

    public bool Equals(Key other) => Span.SequenceEqual(other.Span);

    public override bool Equals(object? obj) => obj is Key other && Equals(other);

    public override int GetHashCode() => (int)RoutingKey.Value;

    /// <summary>
    /// Formats the key for display: as text if it is all printable ASCII, and otherwise as <c>0x</c> followed by
    /// hexadecimal digits. To get back any text, decode <see cref="Span"/> as UTF-8.
    /// </summary>
    public override string ToString()
    {
        foreach (var b in Span)
        {
            if (b is < 0x20 or > 0x7E)
            {
                return "0x" + Convert.ToHexString(Span);
            }
        }

        return Encoding.UTF8.GetString(Span);
    }

    public static bool operator ==(Key left, Key right) => left.Equals(right);

    public static bool operator !=(Key left, Key right) => !left.Equals(right);

    public static bool operator <(Key left, Key right) => left.CompareTo(right) < 0;

    public static bool operator <=(Key left, Key right) => left.CompareTo(right) <= 0;

    public static bool operator >(Key left, Key right) => left.CompareTo(right) > 0;

    public static bool operator >=(Key left, Key right) => left.CompareTo(right) >= 0;
}
