using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>Protects the data of Akka.Persistence from plain puts and deletes. The plugin itself writes only through
/// transactions.</summary>
internal static class PersistenceRules
{
    private static readonly Rejected Protected = new(
        RejectReason.Malformed,
        "the key holds data of Akka.Persistence, and only the plugin may change it; nothing was changed");

    public static Rejected? Refusal(KvRequest request)
    {
        var isRefused = request.Type.IsOperation ? IsUnchecked(request)
            : request is PutMany ? request.Parts.Any(IsUnchecked)
            : !request.Type.Has(RequestTraits.MayLockKeys) && request.Parts.Any(ChangesProtectedKey);
        return isRefused ? Protected : null;
    }

    /// <summary>A put that has a collection's version is checked by its shard, which also maintains the indexes.
    /// </summary>
    private static bool IsUnchecked(KvRequest operation) =>
        ChangesProtectedKey(operation)
        && operation.NeededLevel is not (FeatureLevels.LocalIndexes or FeatureLevels.Lookups);

    private static bool ChangesProtectedKey(KvRequest operation) =>
        operation.IsWrite && PersistenceKeys.IsProtected(operation.Key.Span);
}
