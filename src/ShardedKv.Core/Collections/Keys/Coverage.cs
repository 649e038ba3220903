using System.Buffers.Binary;

namespace ShardedKv.Core.Collections;

/// <summary>Writes and reads the list of the indexes whose fields were computed for a value. This is part of the stored
/// format.</summary>
/// <remarks>The list is the value's field in a hidden index. So a replica finds the values that an index lacks as fast
/// as any others, whether the cause is a program that lacks the index, an unfinished build or a recovery.
/// </remarks>
internal static class Coverage
{
    /// <summary>The number of the hidden index.</summary>
    public const int Index = 0;

    /// <summary>It begins with its length, so that no list is a prefix of another.</summary>
    public static byte[] Of(List<int> numbers)
    {
        var coverage = new byte[1 + (numbers.Count * sizeof(int))];
        coverage[0] = (byte)numbers.Count;
        numbers.Sort();
        for (var place = 0; place < numbers.Count; place++)
        {
            BinaryPrimitives.WriteInt32BigEndian(coverage.AsSpan(1 + (place * sizeof(int))), numbers[place]);
        }

        return coverage;
    }

    public static bool Has(ReadOnlySpan<byte> coverage, int number)
    {
        for (var at = 1; at + sizeof(int) <= coverage.Length; at += sizeof(int))
        {
            if (BinaryPrimitives.ReadInt32BigEndian(coverage[at..]) == number)
            {
                return true;
            }
        }

        return false;
    }

    public static bool HasAll(ReadOnlySpan<byte> coverage, ReadOnlySpan<int> numbers) =>
        numbers is not [var first, .. var rest] || (Has(coverage, first) && HasAll(coverage, rest));

    public static int CountOf(ReadOnlySpan<byte> coverage) => coverage.Length / sizeof(int);
}
