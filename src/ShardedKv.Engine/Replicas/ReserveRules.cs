using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Replicas;

/// <summary>Decides which writes a group still accepts when its disks are full, and how far each may use up their
/// reserve.</summary>
/// <remarks>No write that is let in stores a new key or value of a client. Some leave a little behind for a while, such
/// as a reply that is kept for retries. Those stop first, so that they cannot use up what deletes need. The leader
/// decides before a write is logged, so what a log entry does is not affected.</remarks>
internal static class ReserveRules
{
    /// <returns>The lowest reserve level at which the command is accepted, or null if it may not use the
    /// reserve.</returns>
    public static ReserveLevel? LowestAcceptedLevel(ReadOnlyMemory<byte> command)
    {
        if (!GroupCommand.TryRead(command, FeatureLevels.Known, out var read))
        {
            return null;
        }

        return read.Kind switch
        {
            GroupCommandKind.Write => Of(read.Write.Request),
            GroupCommandKind.KeepChanges => ReserveLevel.Ample,
            _ => null,
        };
    }

    private static ReserveLevel? Of(RequestView request) => request.Type switch
    {
        var type when type.Has(RequestTraits.StoresNothing) =>
            type.ReturnsValue ? ReserveLevel.Ample : ReserveLevel.Low,

        // Whether the new TTL is shorter than the old one is not known until the entry is applied.
        { Takes: OperandKinds.Expiry } when request.ExpiresAfter > 0 => ReserveLevel.Ample,
        _ when LoggedFootprint.BatchOf(request) is { } operations => OfAll(operations),

        // A transaction that has begun must be able to end, or its keys would stay locked against deletes.
        _ when request.Step is { } step =>
            step.Kind is StepKind.Commit or StepKind.Prepare
                ? OfAll(LoggedFootprint.PartsOf(request))
                : ReserveLevel.Low,
        _ => IsOfCleaner(request) ? ReserveLevel.Low : null,
    };

    private static ReserveLevel? OfAll(IEnumerable<RequestView> operations)
    {
        var all = ReserveLevel.Low;
        foreach (var operation in operations)
        {
            if (Of(operation) is not { } level)
            {
                return null;
            }

            all = level < all ? level : all;
        }

        return all;
    }

    private static bool IsOfCleaner(RequestView request) =>
        Key.TryOf(request.Key, out var key)
        && (request.Type.Subject == Subject.Lock
            ? key == ObjectKeys.CleaningLock
            : request.Type.Has(RequestTraits.SetsValue) && ObjectCleaner.IsNote(key, request.Value));
}
