using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Routing;

/// <summary>Which shards can have keys of a range.</summary>
internal static class RangeShards
{
    /// <returns>One, when the range is of a single key or all of its keys have the same part in braces; else all, since keys are spread by their hashes.</returns>
    public static ImmutableArray<ShardAssignment> Of(KeyRange range, Configuration configuration, KeyHashing hashing) =>
        (Single(range) ?? (hashing == KeyHashing.Tag ? Tagged(range) : null)) is { } key
            ? [configuration.Find(RoutingKey.Of(key.Span, hashing))!]
            : configuration.Shards;

    private static Key? Single(KeyRange range) => range.From is { } from && range == KeyRange.Only(from) ? from : null;

    /// <returns>How all keys of the range begin, when that has the part in braces that puts them into one shard; else null.</returns>
    private static Key? Tagged(KeyRange range)
    {
        if (range is not { From: { } from, To: { } to } || from.Span.IndexOf((byte)'{') is var open && (open < 0 || from.Span[open..].IndexOf((byte)'}') is not (var length and > 1)))
        {
            return null;
        }

        var start = Key.Of(from.Memory[..(open + length + 1)]);
        return KeyRange.Prefix(start).To is { } end && to <= end ? start : null;
    }
}
