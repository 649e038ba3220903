using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Admission;

/// <summary>Estimates the memory that an HTTP request takes, with the copies that are made on its way.</summary>
internal static class MemoryCosts
{
    /// <summary>A request or response up to this cost is covered by what its connection is charged.</summary>
    public const int Covered = 8 * 1024;

    /// <summary>The parts of a large value that are under way, their encoded copies, and the buffers.</summary>
    public const long Upload = ((2L * ObjectParts.AtOnce) + 2) * KvStoreObjects.PartBytes;

    public const long Download = (ObjectParts.AtOnce + 3L) * KvStoreObjects.PartBytes;

    /// <summary>Reserved before a write whose reply can have values, because that reply cannot be refused.</summary>
    public const long WriteReply = StoreLimits.ValueBytesCeiling;

    /// <summary>The objects for the 10,000 keys that a request can have.</summary>
    private const long ParsedBytesMax = 3L << 20;

    /// <summary>A value is held as it came and as a command. JSON is parsed in between.</summary>
    public static long OfBody(long length, bool isJson) =>
        isJson ? (4 * length) + Math.Min(16 * length, ParsedBytesMax) : 2 * length;

    /// <summary>A value is sent as it is. All else is written as JSON, into a buffer that grows by doubling.</summary>
    public static long OfReply(KvReply reply) => PayloadSize.Of(reply) * (reply is Found or Replaced ? 1 : 4);

    public static bool ReturnsValues(KvRequest request) => PayloadSize.ReturnsValues(request);
}
