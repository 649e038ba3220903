using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>The store without the application's Data Protection key ring. Whoever can read the ring, or add a key to
/// it, can sign in to the application as anybody.</summary>
/// <remarks>
/// A request that names a key of the ring is refused, and so is a range that has no other keys: an application that
/// got an empty listing would take it for an empty ring. Wider ranges pass over the ring. Requests for whole shards are
/// not restricted, because only backups and restores make them, and those routes are for operators.
/// </remarks>
/// <param name="usualDeadline">Of a request that names none.</param>
internal sealed class KeyRingGuard(IKvStore store, HiddenKeys ring, TimeSpan usualDeadline) : IKvStore
{
    private static readonly TimeSpan DeadlineMin = TimeSpan.FromMilliseconds(1);

    private static readonly Rejected Refusal = new(
        RejectReason.Forbidden,
        "This request would reach the application's Data Protection key ring, which these endpoints do not serve. "
        + "The application can allow that with MapShardedKv(...).AllowKeyRingAccess().");

    private readonly Owners _owners = new(store);

    public bool Hides(Key key) => ring.Contains(key);

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        if (request.Type.Subject == Subject.Shard)
        {
            return store.AskAsync(request, deadline, cancellation);
        }

        HashSet<Guid>? largeValues = null;
        foreach (var touch in request.OwnFootprint.Where(touch => touch.Subject != Subject.Lock))
        {
            if (touch.Range is { } range)
            {
                return AskForRangeAsync(request, range, deadline, cancellation);
            }

            if (ring.Contains(touch.Key))
            {
                return Task.FromResult<KvReply>(Refusal);
            }

            if (ObjectKeys.IsPart(touch.Key) || ObjectKeys.IsRecord(touch.Key))
            {
                (largeValues ??= []).Add(ObjectKeys.IdOf(touch.Key));
            }
        }

        return largeValues is null
            ? store.AskAsync(request, deadline, cancellation)
            : AskForPartsAsync(request, largeValues, deadline, cancellation);
    }

    /// <summary>The parts of a large value are stored outside its key's prefix. Their record names the key.</summary>
    private async Task<KvReply> AskForPartsAsync(
        KvRequest request, HashSet<Guid> largeValues, TimeSpan? deadline, CancellationToken cancellation)
    {
        if (ObjectKeys.IsRecord(request.Key) && ObjectRecord.Decode(request.Operands.Value) is { } begun
            && ring.Contains(begun.Owner))
        {
            return Refusal;
        }

        foreach (var id in largeValues)
        {
            var (owner, failure) = await _owners.OfObjectAsync(id, deadline, cancellation).ConfigureAwait(false);
            if (failure is not null || (owner is { } key && ring.Contains(key)))
            {
                return failure ?? Refusal;
            }
        }

        return await store.AskAsync(request, deadline, cancellation).ConfigureAwait(false);
    }

    private Task<KvReply> AskForRangeAsync(
        KvRequest request, KeyRange range, TimeSpan? deadline, CancellationToken cancellation)
    {
        var parts = ring.VisibleParts(range);
        var showsParts = request is Scan { Content: ScanContent.Values } && ObjectKeys.ListsParts(range);
        if (showsParts || (parts.Length == 0 && ring.Overlaps(range)))
        {
            return Task.FromResult<KvReply>(Refusal);
        }

        if (!ring.Overlaps(range))
        {
            return store.AskAsync(request, deadline, cancellation);
        }

        return request.IsWrite || request is Scan { Content: ScanContent.Count }
            ? AskPartByPartAsync(request, parts, deadline ?? usualDeadline, cancellation)
            : AskAndFilterAsync(request is Scan scan ? ring.Continue(scan) : request, deadline, cancellation);
    }

    /// <summary>A listing or a watch stays one request, so that its reply shows each shard at one moment.</summary>
    private async Task<KvReply> AskAndFilterAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        try
        {
            return await store.AskAsync(request, deadline, cancellation).ConfigureAwait(false) switch
            {
                Scanned page => ring.RemoveFrom(page),
                Watched news => ring.RemoveFrom(news),
                var failure => failure,
            };
        }
        catch (WatchCanceledException canceled)
        {
            throw new WatchCanceledException(ring.RemoveFrom(canceled.Last), canceled.CancellationToken);
        }
    }

    /// <summary>Counts or deletes the keys on either side of the ring.</summary>
    /// <remarks>The parts of a deletion can share its id, because the store tells them apart by their ranges.</remarks>
    private async Task<KvReply> AskPartByPartAsync(
        KvRequest request, KeyRange[] parts, TimeSpan deadline, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        var sum = await store.AskAsync(request.WithRange(parts[0]), deadline, cancellation).ConfigureAwait(false);
        for (var next = 1; next < parts.Length && sum is Scanned or RangeDeleted; next++)
        {
            var left = deadline - TimeProvider.System.GetElapsedTime(began);
            var part = request.WithRange(parts[next]);
            var reply = await store.AskAsync(part, left > DeadlineMin ? left : DeadlineMin, cancellation)
                .ConfigureAwait(false);
            sum = RangeSums.Add(sum, reply);
        }

        return sum;
    }
}
