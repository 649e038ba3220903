namespace ShardedKv;

/// <summary>
/// Converts the values of the typed methods to bytes and back. Implementations must be thread-safe. They never see
/// <see cref="string"/> and byte array values, which are stored as they are.
/// </summary>
public interface IKvSerializer
{
    /// <summary>Returns the bytes to store. They must not be modified afterwards.</summary>
    ReadOnlyMemory<byte> Serialize<T>(T value);

    /// <summary>Converts stored bytes to a value. It throws if they are not a <typeparamref name="T"/>.</summary>
    T Deserialize<T>(ReadOnlyMemory<byte> bytes);
}
