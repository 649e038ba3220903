namespace ShardedKv.EndToEnd.Benchmarks.Etcd;

/// <summary>Fields of protocol buffer messages, by their numbers; those up to 15 take one byte.</summary>
internal static class ProtoFields
{
    /// <summary>A text, bytes or a message.</summary>
    public static byte[] Bytes(int number, ReadOnlySpan<byte> value) => [(byte)((number << 3) | 2), .. Varint(value.Length), .. value];

    public static byte[] Number(int number, long value) => [(byte)(number << 3), .. Varint(value)];

    /// <param name="number">Not negative.</param>
    private static byte[] Varint(long number) => number < 128 ? [(byte)number] : [(byte)(number | 128), .. Varint(number >> 7)];
}
