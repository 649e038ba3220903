using System.Globalization;
using System.Text;

namespace ShardedKv.Engine.Groups;

/// <summary>Computes the value that a <c>PutHash</c> stores. Each result depends on all earlier ones, so a chain of
/// them reveals a lost or repeated write.</summary>
internal static class ValueHash
{
    private const uint OffsetBasis = 2166136261;
    private const uint Prime = 16777619;

    /// <returns>The 32-bit FNV-1a hash of <paramref name="previous"/> followed by <paramref name="next"/>, in unsigned
    /// decimal digits.</returns>
    public static byte[] Of(ReadOnlySpan<byte> previous, ReadOnlySpan<byte> next) =>
        Encoding.ASCII.GetBytes(Add(Add(OffsetBasis, previous), next).ToString(CultureInfo.InvariantCulture));

    private static uint Add(uint hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var b in bytes)
        {
            hash = unchecked((hash ^ b) * Prime);
        }

        return hash;
    }
}
