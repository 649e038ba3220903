namespace ShardedKv.Actors.Placements;

/// <summary>
/// Published on the actor system's event stream when a shard has moved to another group, or when a group has had a new
/// leader for one second.
/// </summary>
/// <remarks>
/// Subscribe with <c>Context.System.EventStream.Subscribe(Self, typeof(KvPlacementChanged))</c>. To miss no change,
/// subscribe first and then read <see cref="ShardedKvExtension.Placement"/>.
/// </remarks>
/// <param name="Placement">The new placement.</param>
public sealed record KvPlacementChanged(KvPlacement Placement);
