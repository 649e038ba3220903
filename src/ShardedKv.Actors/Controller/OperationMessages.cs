using ShardedKv.Core.Meta;

namespace ShardedKv.Actors.Controller;

/// <summary>To the node actor: have this done to the cluster. Answered once, with an <see cref="OperationAnswer"/>, within <paramref name="Wait"/>.</summary>
/// <param name="Id">The same again is the same operation, whichever node it is told to.</param>
internal sealed record OperationQuery(RequestId Id, OperationBody Body, TimeSpan Wait);
