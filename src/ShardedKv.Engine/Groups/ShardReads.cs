using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Entities;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Answers reads from one snapshot of a group's store. Shard ownership and revisions are also those of that
/// snapshot.</summary>
/// <remarks>The caller has made sure that the snapshot is recent enough, except for a session read. A session's token
/// is compared with the shard's revision in this snapshot, because an index of this group's log would mean nothing
/// after the shard has moved. If the snapshot is too old, the read is refused at once and goes on to the
/// leader.</remarks>
/// <param name="now">The group's current log time, which the replica extrapolates from its newest entry.</param>
internal readonly struct ShardReads(Ownership view, IStoreSnapshot snapshot, LogTime now)
{
    /// <summary>The cluster ID to put into the marks of gets. If it is null, the region adds it.</summary>
    public ClusterId? Cluster { get; init; }

    /// <summary>The group's cache of index coverages. Only index lookups need it.</summary>
    public KnownCoverages? Coverages { get; init; }

    public static ShardRecord RecordOf(OwnedShard owned, IStoreSnapshot snapshot) =>
        snapshot.TryGet(owned.RecordKey, out var row)
            ? ShardRecord.Decode(row)
            : throw new InvariantException("a shard that is served has a record");

    /// <param name="foundLockedAt">See <see cref="RetriedRead.FoundLockedAt"/>. It is null for a first attempt.</param>
    public KvReply Get(Get request, LogTime? foundLockedAt = null)
    {
        var place = view.Find(RoutingKey.Of(request.Key.Span, view.Limits.Hashing));
        if (place < 0)
        {
            return new WrongShard(view.Number);
        }

        if (request.Key.Memory.Length > view.Limits.KeyBytesMax)
        {
            return Rejections.Of(RejectReason.KeyBounds);
        }

        var owned = view.Shards[place];
        var (revision, hasLocks) = StateOf(owned);
        if (IsTooStale(request.Tier, owned.Shard, revision))
        {
            return new TooStale(null);
        }

        // A transaction that locked the key after this read began cannot have committed before the read began.
        var lockedSince = hasLocks ? LockedKeys.Since(owned, request.Key, snapshot) : null;
        if (lockedSince is not null && IsCurrent(request.Tier) && !(lockedSince > foundLockedAt))
        {
            return LockedKeys.Refusal(owned, snapshot);
        }

        return ValueOf(request, owned, revision, lockedSince);
    }

    /// <summary>Answers the simple case of <see cref="Get"/>. It needs no row to exist, so it can run on a snapshot
    /// that sees only rows in memory.</summary>
    /// <returns>The reply, or null if the full <see cref="Get"/> is needed, for example because the shard is not served
    /// here or is too stale, or because a transaction has locked the key.</returns>
    public KvReply? PlainGet(Get request)
    {
        var place = view.Find(RoutingKey.Of(request.Key.Span, view.Limits.Hashing));
        if (place < 0 || request.Key.Memory.Length > view.Limits.KeyBytesMax)
        {
            return null;
        }

        var shard = view.Shards[place];
        return shard.Newest.At(snapshot.Applied.Index) is not { } state
            || IsTooStale(request.Tier, shard.Shard, state.Revision)
            || (state.HasLocks && LockedKeys.Contains(shard, request.Key, snapshot))
                ? null
                : ValueOf(request, shard, state.Revision, lockedSince: null);
    }

    public KvReply Recover(RecoverEntity request)
    {
        var place = view.Find(request.PlaceBy(view.Limits.Hashing));
        if (place < 0)
        {
            return new WrongShard(view.Number);
        }

        if (PartitionLayout.OfTip(request.Key.Memory) is not { } partition
            || EntityQuery.TryDecode(request.Encoded) is not { } query)
        {
            return Rejections.Of(RejectReason.Malformed);
        }

        if (view.Limits.Hashing != KeyHashing.Tag)
        {
            return Rejections.Of(RejectReason.SeveralShards);
        }

        // A transaction across shards that changes an entity always locks its head.
        var owned = view.Shards[place];
        var (revision, hasLocks) = StateOf(owned);
        if (hasLocks && snapshot.TryGet((partition with { Prefix = owned.LockPrefix }).Head(query.Id.Span), out _))
        {
            return LockedKeys.Refusal(owned, snapshot);
        }

        var read = new EntityRead(query, partition with { Prefix = owned.ValuePrefix }, snapshot);
        return new EntityRecovered(read.Read(revision).Encode()) { Mark = KvReply.MarkOf(owned.Shard, revision) };
    }

    /// <summary>Refuses the whole request if it cannot answer for one of its shards.</summary>
    public KvReply Scan(ScanShard request)
    {
        var scan = request.Scan;

        var logged = GroupRecord.LoadLogTime(snapshot);
        var shards = new ListedShard[1 + request.Others.Length];
        KvReply? refusal = null;
        for (var place = 0; place < shards.Length; place++)
        {
            if (view.ShardOf(place == 0 ? request.Shard : request.Others[place - 1]) is not { } served)
            {
                return new WrongShard(view.Number);
            }

            var (revision, hasLocks) = StateOf(served);
            shards[place] = new(served, revision, logged.After(served.TimeOffset), now.After(served.TimeOffset))
            {
                HasLocks = hasLocks,
            };
            if (IsTooStale(scan.Tier, served.Shard, revision))
            {
                refusal = new TooStale(null);
            }
            else if (refusal is null && hasLocks && scan.View != ScanView.Locks && MustWait(scan, served))
            {
                // Transactions lock keys, but never named locks.
                refusal = LockedKeys.Refusal(served, snapshot);
            }
        }

        if (refusal is not null || scan.View == ScanView.Keys)
        {
            return refusal ?? ShardScan.Read(request, shards, snapshot);
        }

        var only = shards[0];
        var listed = ShardInspection.Read(request, only.Owned, only.Time, only.Now, snapshot);
        return listed with { Mark = KvReply.MarkOf(only.Owned.Shard, only.Revision) };
    }

    /// <inheritdoc cref="Scan"/>
    public KvReply LookUp(LookupShards request)
    {
        var tier = request.Lookup.Tier;
        if (Served(request.Shards) is not { } shards)
        {
            return new WrongShard(view.Number);
        }

        if (Array.Exists(shards, shard => IsTooStale(tier, shard.Owned.Shard, shard.Revision)))
        {
            return new TooStale(null);
        }

        using var read = new IndexRead(
            new(request.Lookup, view.Limits.Hashing), request.BytesMax, new IndexSource(shards, snapshot, Coverages!));
        var reply = read.Read(IsCurrent(tier));
        if (reply is not LookedUp page || tier is ReadTier.LinearizableTier)
        {
            return reply;
        }

        var seen = SessionToken.FromMarks(
            shards.Select(shard => new ShardMark(shard.Owned.Shard, shard.Revision)), cluster: null);
        return page with
        {
            Mark = seen.IsEmpty ? null : seen.Marks[0],
            Seen = request.SpansShards ? seen : SessionToken.Empty,
        };
    }

    /// <inheritdoc cref="Scan"/>
    public KvReply Check(CheckReads request) => Served(request.Shards) is { } shards
        ? new StepDone((long)(ReadCheck.Holds(request, shards, snapshot) ? Decision.Then : Decision.Else), default)
        : new WrongShard(view.Number);

    /// <summary>Returns all served shards with their revisions, for index lookups.</summary>
    public IndexSource AsIndexSource()
    {
        var shards = new ListedShard[view.Shards.Length];
        for (var place = 0; place < shards.Length; place++)
        {
            shards[place] = WithoutTime(view.Shards[place]);
        }

        return new(shards, snapshot, Coverages!);
    }

    /// <summary>Reads the state of a named lock.</summary>
    /// <param name="waiter">The waiting client of an <see cref="AwaitLock"/>, or null for a
    /// <see cref="GetLock"/>.</param>
    public KvReply Lock(Key name, LockHolder? waiter, long? owner = null)
    {
        var place = view.Find(RoutingKey.Of(name.Span, view.Limits.Hashing));
        if (place < 0)
        {
            return new WrongShard(view.Number);
        }

        var owned = view.Shards[place];
        var known = snapshot.TryGet(StoreKeys.Value(owned.NamedLockPrefix, name.Span), out var row)
            ? LockRow.Decode(row)
            : null;
        return LockRules.Read(name, waiter, owner, known, LoggedTime(owned), now.After(owned.TimeOffset));
    }

    /// <inheritdoc cref="Get"/>
    public KvReply Probe(ProbeShard request, LogTime? foundLockedAt = null)
    {
        if (view.ShardOf(request.Shard) is not { } served)
        {
            return new WrongShard(view.Number);
        }

        var (revision, hasLocks) = StateOf(served);
        if (hasLocks && request.Range != KeyRange.All
            && LockedKeys.AnyLockedBy(served, request.Range, foundLockedAt, snapshot))
        {
            return LockedKeys.Refusal(served, snapshot);
        }

        var kept = RecordOf(served, snapshot).Changes;
        return ShardWatch.Probe(served, revision, kept?.WasRenewedLately(now.After(served.TimeOffset)) == true);
    }

    /// <summary>Returns a revision since which an absent key has been absent without a break.</summary>
    /// <returns>Null if that is not known, for example because the key has expired and is still stored.</returns>
    public ShardMark? AbsentSince(Key key, NotFound reply) =>
        view.Shards[view.Find(RoutingKey.Of(key.Span, view.Limits.Hashing))] is { Deletions: { } deletions } owned
        && (reply.Mark?.Revision ?? default) == StateOf(owned).Revision
            ? new ShardMark(owned.Shard, new(Math.Max(deletions.NewestOf(key.Span).Value, 1)))
            : null;

    public KvReply Poll(PollChanges request) => view.ShardOf(request.Shard) is { } served
        ? ShardWatch.Read(request, served, StateOf(served).Revision, snapshot)
        : new WrongShard(view.Number);

    /// <summary>Whether a read of this tier must reflect what other clients have seen already. Such a read must not
    /// return a locked key's old value, because the transaction may be visible in another shard.</summary>
    private static bool IsCurrent(ReadTier tier) => tier is not (ReadTier.EventualTier or ReadTier.SessionTier);

    private static bool IsTooStale(ReadTier tier, ShardId shard, Revision revision) =>
        tier is ReadTier.SessionTier { Token: var token } && revision < token.Of(shard);

    /// <returns>Null if one of these shards is not served here.</returns>
    private ListedShard[]? Served(ImmutableArray<RoutingRange> ranges)
    {
        var shards = new ListedShard[ranges.Length];
        for (var place = 0; place < shards.Length; place++)
        {
            if (view.ShardOf(ranges[place]) is not { } served)
            {
                return null;
            }

            shards[place] = WithoutTime(served);
        }

        return shards;
    }

    /// <summary>The values of collections never expire, so their shards need no time.</summary>
    private ListedShard WithoutTime(OwnedShard owned)
    {
        var (revision, hasLocks) = StateOf(owned);
        return new(owned, revision, default, default) { HasLocks = hasLocks };
    }

    private KvReply ValueOf(Get request, OwnedShard owned, Revision revision, LogTime? lockedSince)
    {
        var prefix = owned.ValuePrefix;
        Span<byte> stored = stackalloc byte[prefix.Length + request.Key.Memory.Length];
        prefix.CopyTo(stored);
        request.Key.Span.CopyTo(stored[prefix.Length..]);
        var mark = KvReply.MarkOf(owned.Shard, revision, Cluster);
        if (!snapshot.TryGet(stored, out var row))
        {
            return new NotFound { Mark = mark };
        }

        if (ValueRow.ExpiryOf(row) is null)
        {
            return new Found(ValueRow.ValueOf(row), ValueRow.RevisionOf(row)) { Mark = mark };
        }

        var logged = LoggedTime(owned);
        return lockedSince < ValueRow.ExpiryOf(row)
            ? ExpiryRules.Present(row, LogTime.Max(logged, now.After(owned.TimeOffset)), owned.Shard, revision)
            : ExpiryRules.Read(row, request.Tier, logged, now.After(owned.TimeOffset), owned.Shard, revision);
    }

    private LogTime LoggedTime(OwnedShard shard) => GroupRecord.LoadLogTime(snapshot).After(shard.TimeOffset);

    private (Revision Revision, bool HasLocks) StateOf(OwnedShard owned) =>
        owned.Newest.At(snapshot.Applied.Index) is { } newest ? (newest.Revision, newest.HasLocks)
        : RecordOf(owned, snapshot) is var record ? (record.Revision, record.HasLocks)
        : default;

    /// <summary>Whether a scan must wait for a transaction's locks. A session read waits only for locked keys that have
    /// expired, because it must not see a key disappear that the transaction then renews.</summary>
    private bool MustWait(Scan scan, OwnedShard shard) => scan.Tier is ReadTier.SessionTier
        ? LockedKeys.AnyExpired(shard, scan.Range, LoggedTime(shard), snapshot)
        : IsCurrent(scan.Tier) && ShardScan.HasLocks(scan, shard.LockPrefix, snapshot);
}
