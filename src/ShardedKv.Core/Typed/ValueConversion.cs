using ShardedKv.Core.Keys;

namespace ShardedKv;

/// <summary>Converts values with a serializer. Strings and bytes are stored as they are, as skv and HTTP store them.
/// </summary>
internal static class ValueConversion
{
    public static ReadOnlyMemory<byte> Encode<T>(this IKvSerializer serializer, Key key, T value)
    {
        if (value is null)
        {
            throw new ArgumentNullException(nameof(value), $"The key '{key}' cannot hold null. Delete it instead.");
        }

        try
        {
            // Bytes are copied, because a cancelled write can still be on its way when the caller reuses its array.
            return typeof(T) == typeof(string) ? TextKeys.Strict.GetBytes((string)(object)value)
                : typeof(T) == typeof(byte[]) ? ((byte[])(object)value).AsSpan().ToArray()
                : serializer.Serialize(value);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new KvValueException(
                $"The {typeof(T).Name} for the key '{key}' cannot be serialized: {failure.Message}", failure);
        }
    }

    public static T Decode<T>(this IKvSerializer serializer, Key key, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return typeof(T) == typeof(string) ? (T)(object)TextKeys.Strict.GetString(bytes.Span)
                : typeof(T) == typeof(byte[]) ? (T)(object)bytes.ToArray()
                : serializer.Deserialize<T>(bytes);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new KvValueException(
                $"The value of '{key}' cannot be read as {typeof(T).Name}: {failure.Message}", failure);
        }
    }
}
