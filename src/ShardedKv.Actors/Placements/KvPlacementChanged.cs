namespace ShardedKv.Actors.Placements;

/// <summary>On the actor system's event stream: keys live elsewhere than before. A shard has moved to another group, or another node leads a group and has done so for a second.</summary>
/// <remarks><c>Context.System.EventStream.Subscribe(Self, typeof(KvPlacementChanged))</c>. Who subscribes first and then looks at the extension's Placement misses nothing.</remarks>
public sealed record KvPlacementChanged(KvPlacement Placement);
