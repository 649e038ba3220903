using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Formats;

/// <summary>Reads the operations and keys of a logged request directly from its bytes.</summary>
/// <remarks>A command may contain invalid keys that no <see cref="KvRequest"/> can hold, and every replica must still
/// treat it alike. So replicas do not build a request object to ask for its
/// <see cref="KvRequest.Footprint"/>.</remarks>
internal static class LoggedFootprint
{
    /// <summary>Whether requests of this type have a <see cref="RequestView.Step"/>.</summary>
    public static bool IsStep(RequestType type) => type.Kind == RequestKind.Transaction;

    /// <returns>The batch's operations, or null if the request is not a batch or is malformed.</returns>
    public static List<RequestView>? BatchOf(in RequestView request) =>
        request.Kind == RequestKind.Batch && BatchCodec.TryRead(request.Value, out var operations) ? operations : null;

    /// <returns>The step of a range delete, or null if the request is not such a step or is malformed.</returns>
    public static DeleteKeys? DeletesOf(in RequestView request) =>
        request.Kind == RequestKind.DeleteKeys ? RangeDeleteCodec.ReadStep(request.Key, request.Value) : null;

    /// <returns>Null if the request is not <see cref="ConditionalPuts"/>, or is malformed.</returns>
    public static List<PutsPart>? PutsOf(in RequestView request) =>
        request.Kind == RequestKind.ConditionalPuts ? ConditionalPuts.Read(request.Value) : null;

    /// <summary>The operations of a batch or a transaction's step.</summary>
    public static IEnumerable<RequestView> PartsOf(in RequestView request) =>
        request.Step is { Joined.Count: > 0 } step
            ? step.Joined.Append(step).SelectMany(part => part.Operations)
            : BatchOf(request) ?? request.Step?.Operations ?? [];

    /// <summary>The keys that the request compares, reads or writes. The name of a lock does not count as a
    /// key.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> KeysOf(in RequestView request) => request.Type.IsOperation
        ? [request.Key]
        : request.Kind == RequestKind.WriteEntities
        ? WriteEntities.KeysOf(request.Key, request.Value).Select(static key => (ReadOnlyMemory<byte>)key)
        : request.Step is { Joined.Count: > 0 } step
        ? step.Joined.Append(step).SelectMany(part => part.PartKeys)
        : BatchOf(request)?.Select(operation => operation.Key)
            ?? request.Step?.PartKeys
            ?? PutsOf(request)?.Select(part => part.Key)
            ?? DeletesOf(request)?.Keys.Select(key => key.Memory)
            ?? [];
}
