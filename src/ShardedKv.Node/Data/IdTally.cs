using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Node.Data;

/// <summary>Counts IDs, and names the first few.</summary>
internal sealed class IdTally
{
    private const int NamedMax = 5;

    /// <summary>JavaScript reads no larger number exactly.</summary>
    private const ulong RevisionMax = (1UL << 53) - 1;

    private readonly List<string> _named = [];
    private ulong _checksum;

    public long Count { get; private set; }

    public static ulong FingerprintOf(ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(bytes));

    /// <summary>A number that changes when a value enters or leaves one of the tallies, or gets a new revision.
    /// </summary>
    public static long RevisionOf(params IdTally[] tallies) =>
        (long)(tallies.Aggregate(0UL, (sum, one) => unchecked((sum * 31) + one._checksum)) & RevisionMax);

    public void Add(string id, long revision = 0)
    {
        _checksum = unchecked(_checksum + FingerprintOf(Encoding.UTF8.GetBytes($"{revision} {id}")));
        if (++Count <= NamedMax)
        {
            _named.Add(DataCall.Quoted(id));
        }
    }

    public override string ToString() => $"{Count:n0} ({string.Join(", ", _named)}{(Count > NamedMax ? ", …" : "")})";
}
