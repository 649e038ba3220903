using System.Text.Json;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Values;

namespace ShardedKv.Core.Typed;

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
            return value switch
            {
                string text => TextKeys.Strict.GetBytes(text),
                byte[] bytes => Owned(bytes),
                ReadOnlyMemory<byte> bytes => Owned(bytes),
                Memory<byte> bytes => Owned(bytes),
                Task => throw new ArgumentException("It is a task. Await it, and store its result."),
                _ => serializer.Serialize(value),
            };
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new KvValueException(
                $"The {TypeState.NameOf(typeof(T))} for the key '{key}' cannot be serialized: {failure.Message}",
                failure);
        }
    }

    /// <summary>Whether an update of such a value has to see the stored one, to keep what the type does not know.
    /// </summary>
    public static bool KeepsUnknown(this IKvSerializer serializer, Type type) =>
        serializer is KvJsonSerializer json && type != typeof(string) && type != typeof(byte[])
        && type != typeof(ReadOnlyMemory<byte>) && type != typeof(Memory<byte>) && json.Format.CanKeepUnknown(type);

    /// <summary>Adds the properties of a stored value that its reader did not know to the value that replaces it.
    /// </summary>
    /// <param name="stored">Null if the key is absent.</param>
    public static ReadOnlyMemory<byte> Update(
        this IKvSerializer serializer, Key key, Type readAs, ReadOnlyMemory<byte>? stored, ReadOnlyMemory<byte> written)
    {
        try
        {
            return stored is { } before && serializer.KeepsUnknown(readAs)
                ? ((KvJsonSerializer)serializer).Format.KeepUnknown(readAs, before, written)
                : written;
        }
        catch (JsonException)
        {
            // The key held something else than this type, which the caller replaces.
            return written;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new KvValueException(
                $"The update of '{key}' cannot keep the properties that {readAs.Name} does not have: {failure.Message}",
                failure);
        }
    }

    public static T Decode<T>(this IKvSerializer serializer, Key key, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return ValueOf<T>(serializer, bytes);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw Unreadable<T>(key, failure);
        }
    }

    /// <summary>The same for a caller that has not encoded its key.</summary>
    public static T Decode<T>(this IKvSerializer serializer, string key, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            return ValueOf<T>(serializer, bytes);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw Unreadable<T>(TextKeys.Of(key), failure);
        }
    }

    private static T ValueOf<T>(IKvSerializer serializer, ReadOnlyMemory<byte> bytes) =>
        typeof(T) == typeof(string) ? (T)(object)TextKeys.Strict.GetString(bytes.Span)
        : typeof(T) == typeof(byte[]) ? (T)(object)bytes.ToArray()
        : typeof(T) == typeof(ReadOnlyMemory<byte>) ? (T)(object)new ReadOnlyMemory<byte>(bytes.ToArray())
        : typeof(T) == typeof(Memory<byte>) ? (T)(object)new Memory<byte>(bytes.ToArray())
        : serializer.Deserialize<T>(bytes);

    private static KvValueException Unreadable<T>(Key key, Exception failure) =>
        new($"The value of '{key}' cannot be read as {typeof(T).Name}: {failure.Message}", failure);

    /// <summary>A cancelled write can still be on its way when the caller reuses its array, so bytes are copied. A
    /// large value is not, because its upload copies each part.</summary>
    private static ReadOnlyMemory<byte> Owned(ReadOnlyMemory<byte> bytes) =>
        bytes.Length > StoreLimits.ValueBytesCeiling ? bytes : bytes.ToArray();
}
