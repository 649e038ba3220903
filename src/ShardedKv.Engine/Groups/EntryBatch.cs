using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Groups;

/// <summary>The payload of a normal log entry: the commands that the leader proposed together, with one log
/// time.</summary>
/// <param name="FeatureLevel">The feature level that a replica must support to apply the commands.</param>
/// <param name="Commands">The encoded commands in the order in which they are applied, as slices of the
/// payload.</param>
internal sealed record EntryBatch(int FeatureLevel, LogTime LogTime, IReadOnlyList<ReadOnlyMemory<byte>> Commands);
