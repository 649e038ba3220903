using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Routing;

/// <summary>Finds the shards that can hold keys of a range.</summary>
internal static class RangeShards
{
    /// <returns>One shard, if the range is a single key or all its keys share a hash tag. Otherwise all shards, because
    /// keys are spread by their hashes.</returns>
    public static ImmutableArray<ShardAssignment> Of(KeyRange range, Configuration configuration, KeyHashing hashing) =>
        (Single(range) ?? (hashing == KeyHashing.Tag ? Tagged(range) : null)) is { } key
            ? [configuration.Find(RoutingKey.Of(key.Span, hashing))!]
            : configuration.Shards;

    private static Key? Single(KeyRange range) =>
        range.From is { } from && range == KeyRange.Only(from) ? from : null;

    /// <returns>The common prefix of the range's keys up to the end of their hash tag; null if they share no hash
    /// tag.</returns>
    private static Key? Tagged(KeyRange range)
    {
        if (range is not { From: { } from, To: { } to }
            || from.Span.IndexOf((byte)'{') is var open
                && (open < 0 || from.Span[open..].IndexOf((byte)'}') is not (var length and > 1)))
        {
            return null;
        }

        var start = Key.Of(from.Memory[..(open + length + 1)]);
        return KeyRange.Prefix(start).To is { } end && to <= end ? start : null;
    }
}
