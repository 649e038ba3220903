using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>Decides requests for the reserved keys of a large value by the rights on the key that owns it.</summary>
/// <remarks>Only the requests that uploads and downloads make are allowed. In particular, nobody can change a record,
/// because that would give its parts another owner.</remarks>
internal static class PartRules
{
    private const int NoteBytesMax = 16;

    private static readonly TimeSpan NoteLifetimeMax = TimeSpan.FromDays(1);

    /// <returns>The id of the large value that the request is about; null if it is about anything else.</returns>
    public static Guid? ObjectOf(KvRequest request, Touch touch) => touch switch
    {
        _ when request.Holding is not null => null,
        { Range: { } range } when ObjectKeys.AreParts(range) && request is Scan { Content: ScanContent.Keys } =>
            ObjectKeys.IdOf(range.From!.Value),
        { Key: var key } when request.Type.IsOperation
            && (ObjectKeys.IsPart(key) || ObjectKeys.IsRecord(key) || IsNote(key)) => ObjectKeys.IdOf(key),
        _ => null,
    };

    /// <param name="owner">The key in the large value's record; null if it has no record.</param>
    public static bool Allow(Rights rights, KvRequest request, Key? owner)
    {
        var onOwner = owner is { } key ? rights.On(key.Span) : KeyRights.None;
        var operands = request.Operands;
        var creates = request.Type.Has(RequestTraits.SetsValue)
            && operands is { Condition: IfAbsent, ExpiresAfter: null };
        if (ObjectKeys.IsPart(request.Key))
        {
            return request.IsWrite ? creates && onOwner.HasFlag(KeyRights.Write) : onOwner.HasFlag(KeyRights.Read);
        }

        // An upload looks for an earlier attempt, and writes its notes, before it creates its record.
        if (!(owner is null ? rights.OnAnyKey : onOwner).HasFlag(KeyRights.Write))
        {
            return false;
        }

        if (request.IsWrite && ObjectKeys.IsRecord(request.Key))
        {
            return creates && ObjectRecord.Decode(operands.Value) is { IsGivenUp: false } record
                && rights.On(record.Owner.Span).HasFlag(KeyRights.Write);
        }

        return !request.IsWrite || request.Type.Has(RequestTraits.StoresNothing)
            || (operands.Value.Length <= NoteBytesMax && operands.ExpiresAfter <= NoteLifetimeMax);
    }

    /// <summary>A failed condition returns a short value, which a caller who may only write must not see.</summary>
    public static KvReply WithoutContent(KvRequest request, KvReply reply) =>
        reply is ConditionFailed { Current: { } current } failed && ObjectKeys.IsPart(request.Key)
            ? failed with { Current = new PresentValue(current.Revision, null) }
            : reply;

    private static bool IsNote(Key key) => ObjectKeys.IsAlive(key) || ObjectKeys.IsMoved(key);
}
