using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Groups;

/// <summary>Applies each operation on a single key, whether it comes alone, in a batch or in a transaction.</summary>
internal static class KeyRules
{
    /// <param name="stored">The store key of the value's row. The caller has removed the row if it had expired.</param>
    /// <param name="time">The shard's time.</param>
    public static StoredReply Apply(
        in RequestView request, byte[] stored, ShardGeneration shard, LogTime time, StoreLimits limits,
        ApplyScope scope)
    {
        LogTime? expiry = request.ExpiresAfter == 0 ? null : time.After(request.ExpiresAfter);
        return request.Kind switch
        {
            RequestKind.Get => Get(stored, scope),
            RequestKind.Put => FenceRules.Admit(stored, request.Value, shard, scope) is { } value
                ? Write(stored, default, value.Span, expiry, shard, limits, scope)
                : StoredReply.Rejected(RejectReason.CollectionChanged),
            RequestKind.Overwrite =>
                Write(stored, default, request.Value.Span, Previous(stored, scope).Expiry, shard, limits, scope),
            RequestKind.Append => Append(stored, request.Value.Span, shard, limits, scope),
            RequestKind.Delete => Delete(stored, default, shard, scope),
            RequestKind.CompareAndDelete => Delete(stored, request.Condition, shard, scope),
            RequestKind.GetAndDelete => GetAndDelete(stored, shard, scope),
            RequestKind.CompareAndSet => CompareAndSet(stored, request, expiry, shard, limits, scope),
            RequestKind.PutHash => PutHash(stored, request.Value.Span, shard, limits, scope),
            RequestKind.Increment => Increment(stored, request.Value.Span, shard, limits, scope),
            RequestKind.Expire => Expire(stored, expiry, shard, scope),
            _ => throw new ArgumentOutOfRangeException(nameof(request), request.Kind, "The operation has no rule."),
        };
    }

    private static StoredReply Get(byte[] stored, ApplyScope scope) => scope.TryGet(stored, out var row)
        ? StoredReply.Found(ValueRow.RevisionOf(row), ValueRow.ValueOf(row))
        : StoredReply.NotFound();

    /// <summary>Stores <paramref name="head"/> followed by <paramref name="tail"/> as the key's value, unless the
    /// result is too long.</summary>
    /// <param name="expiry">When the key expires, in the shard's time, or null if it never does.</param>
    private static StoredReply Write(
        byte[] stored, ReadOnlySpan<byte> head, ReadOnlySpan<byte> tail, LogTime? expiry, ShardGeneration shard,
        StoreLimits limits, ApplyScope scope)
    {
        if (head.Length + tail.Length > limits.ValueBytesMax)
        {
            return StoredReply.Rejected(RejectReason.ValueBounds);
        }

        return StoredReply.Done(shard.Put(stored, head, tail, expiry, scope));
    }

    private static StoredReply Append(
        byte[] stored, ReadOnlySpan<byte> value, ShardGeneration shard, StoreLimits limits, ApplyScope scope)
    {
        var (previous, expiry) = Previous(stored, scope);
        scope.CountRewrite(stored, previous.Length);
        return ObjectHead.IsHead(previous.Span)
            ? StoredReply.Rejected(RejectReason.IsObject)
            : Write(stored, previous.Span, value, expiry, shard, limits, scope);
    }

    private static StoredReply Expire(byte[] stored, LogTime? expiry, ShardGeneration shard, ApplyScope scope)
    {
        if (!scope.TryGet(stored, out var row))
        {
            return StoredReply.NotFound();
        }

        scope.CountRewrite(stored, ValueRow.ValueOf(row).Length);
        return StoredReply.Done(shard.Put(stored, ValueRow.ValueOf(row).Span, default, expiry, scope));
    }

    /// <param name="condition">Its kind is <c>None</c> for an unconditional delete.</param>
    private static StoredReply Delete(
        byte[] stored, in ConditionView condition, ShardGeneration shard, ApplyScope scope)
    {
        if (!scope.TryGet(stored, out var row))
        {
            return StoredReply.NotFound();
        }

        if (condition.Kind != ConditionKind.None && !Holds(condition, present: true, row, shard, scope.Level))
        {
            return StoredReply.FoundOther(ValueRow.RevisionOf(row), ValueRow.ValueOf(row));
        }

        return StoredReply.Done(shard.Delete(stored, ChangeKind.Deleted, scope));
    }

    private static StoredReply GetAndDelete(byte[] stored, ShardGeneration shard, ApplyScope scope)
    {
        if (!scope.TryGet(stored, out var row))
        {
            return StoredReply.NotFound();
        }

        // The reply cannot hold a large value, and its parts would be removed after the key.
        var value = ValueRow.ValueOf(row);
        return ObjectHead.IsHead(value.Span)
            ? StoredReply.Rejected(RejectReason.IsObject)
            : StoredReply.Replaced(shard.Delete(stored, ChangeKind.Deleted, scope), value);
    }

    private static StoredReply CompareAndSet(
        byte[] stored, in RequestView request, LogTime? expiry, ShardGeneration shard, StoreLimits limits,
        ApplyScope scope)
    {
        if (request.Condition.Value.Length > limits.ValueBytesMax)
        {
            return StoredReply.Rejected(RejectReason.ValueBounds);
        }

        var present = scope.TryGet(stored, out var row);
        if (Holds(request.Condition, present, row, shard, scope.Level))
        {
            return Write(stored, default, request.Value.Span, expiry, shard, limits, scope);
        }

        return present
            ? StoredReply.FoundOther(ValueRow.RevisionOf(row), ValueRow.ValueOf(row))
            : StoredReply.FoundAbsent();
    }

    /// <param name="row">The key's row. It is used only if <paramref name="present"/> is true.</param>
    public static bool Holds(
        in ConditionView condition, bool present, ReadOnlyMemory<byte> row, ShardGeneration shard, int level) =>
        condition.Kind switch
        {
            ConditionKind.Absent => !present,
            ConditionKind.Present => present,
            ConditionKind.Revision => present && ValueRow.RevisionOf(row).Value == condition.Revision,
            ConditionKind.Value => present && HasValue(ValueRow.ValueOf(row), condition.Value.Span, level),
            ConditionKind.Fence => present && EntityHead.Decode(ValueRow.ValueIn(row.Span)) is { } head
                && EntityFence.Decode(condition.Value.Span).Admits(head, shard.RewoundAt),
            _ => throw new ArgumentOutOfRangeException(nameof(condition), condition.Kind, "not a condition"),
        };

    private static bool HasValue(ReadOnlyMemory<byte> stored, ReadOnlySpan<byte> expected, int level) =>
        stored.Span.SequenceEqual(expected)
        || (level >= FeatureLevels.ContentConditions && ObjectHead.Of(stored) is { } head && head.Describes(expected));

    private static StoredReply PutHash(
        byte[] stored, ReadOnlySpan<byte> value, ShardGeneration shard, StoreLimits limits, ApplyScope scope)
    {
        if (value.Length > limits.ValueBytesMax)
        {
            return StoredReply.Rejected(RejectReason.ValueBounds);
        }

        var (previous, expiry) = Previous(stored, scope);
        if (ObjectHead.IsHead(previous.Span))
        {
            return StoredReply.Rejected(RejectReason.IsObject);
        }

        var written = Write(stored, default, ValueHash.Of(previous.Span, value), expiry, shard, limits, scope);
        return written.Kind == ReplyKind.Done ? StoredReply.Replaced(new Revision(written.Number), previous) : written;
    }

    /// <param name="by">The number to add, encoded by <see cref="CounterText"/>.</param>
    private static StoredReply Increment(
        byte[] stored, ReadOnlySpan<byte> by, ShardGeneration shard, StoreLimits limits, ApplyScope scope)
    {
        if (!CounterText.TryRead(by, out var step))
        {
            return StoredReply.Rejected(RejectReason.Malformed);
        }

        var number = 0L;
        if (scope.TryGet(stored, out var row) && !CounterText.TryRead(ValueRow.ValueOf(row).Span, out number))
        {
            return StoredReply.Rejected(RejectReason.NotANumber, ValueRow.ValueOf(row).Span);
        }

        var sum = unchecked(number + step);
        if ((sum < number) != (step < 0))
        {
            return StoredReply.Rejected(RejectReason.NumberRange, CounterText.Of(number));
        }

        var text = CounterText.Of(sum);
        var written = Write(stored, default, text, ValueRow.ExpiryOf(row), shard, limits, scope);
        return written.Kind == ReplyKind.Done ? StoredReply.Counted(new Revision(written.Number), text) : written;
    }

    private static (ReadOnlyMemory<byte> Value, LogTime? Expiry) Previous(byte[] stored, ApplyScope scope) =>
        scope.TryGet(stored, out var row) ? (ValueRow.ValueOf(row), ValueRow.ExpiryOf(row)) : default;
}
