using System.Collections.Immutable;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Traces;

/// <summary>An entry of a group's log whose way somebody follows.</summary>
/// <param name="Parent">The span that its writing is a part of, as W3C's traceparent.</param>
internal readonly record struct TracedEntry(LogIndex Index, string Parent)
{
    public static ImmutableArray<TracedEntry> Of(List<RaftItem> items) => !items.Exists(static item => item.Traced.Count > 0)
        ? []
        : [.. items.SelectMany(item => item.Traced).Select(entry => new TracedEntry(new LogIndex((long)entry.Index), entry.Parent))];
}
