using System.Collections.Immutable;
using ShardedKv.Raft;
using ShardedKv.Raft.Leases;

namespace ShardedKv.Engine.Drivers;

/// <summary>Tracks a replica's reads until each has been served or refused, exactly once. A linearizable read first
/// waits for Raft to confirm its read index, and then for the store to reach that index.</summary>
internal sealed class Reads(Replica replica, DriverOptions options, EffectQueue effects)
{
    private readonly BoundedReads bounded = new(effects);

    // The ReadIndex requests that Raft has not confirmed yet. One without a tag is a refresh for the bounded reads.
    private readonly Dictionary<ReadToken, (ReadTag? Tag, MonotonicTime AskedAt)> unconfirmed = [];

    // Confirmed reads, in the order of their confirmation. A read that is queued behind a higher index waits for that
    // one too. This only happens on a follower, when the leader's answers are reordered.
    private readonly Queue<(LogIndex Index, ReadTag? Tag, MonotonicTime AskedAt)> confirmed = [];

    // Lease reads that wait for the store. Their indexes rise.
    private readonly Queue<(LogIndex Index, Term Term, ReadTag Tag)> leased = [];
    private long tokens;

    private int Count => unconfirmed.Count + confirmed.Count + leased.Count + bounded.Count;

    /// <inheritdoc cref="BoundedReads.FreshAt"/>
    public MonotonicTime? FreshAt => bounded.FreshAt;

    public void Tick(MonotonicTime now) => bounded.AdvanceTime(now);

    public void Request(ReadTag tag, ReadMode mode, MonotonicTime now, LogIndex applied)
    {
        // Never use a time before the latest one. The caller may have read its clock before the last tick. The request
        // would then seem older than it is, and even a healthy group would refuse every bounded read as too stale.
        bounded.AdvanceTime(now);
        now = bounded.Latest;
        if (Count >= options.ReadsMax)
        {
            effects.Refuse([tag], RefusalKind.Busy, null);
            return;
        }

        switch (mode)
        {
            case ReadMode.LinearizableMode:
                RequestReadIndex(tag, now, forwards: false);
                break;
            case ReadMode.ForwardedMode:
                RequestReadIndex(tag, now, forwards: true);
                break;
            case ReadMode.LeaseMode:
                RequestLeaseRead(tag, now, applied);
                break;
            case ReadMode.LocalMode:
                effects.Emit(new ServeReads([tag]));
                break;
            case ReadMode.BoundedMode { StalenessMax: var max }:
                if (bounded.ServeOrQueue(tag, max, now))
                {
                    Refresh(now);
                }

                break;
            default:
                throw new InvariantException("every read mode is handled");
        }
    }

    public void Confirm(ReadState read)
    {
        Invariant.Holds(unconfirmed.Remove(read.Token, out var asked), "a confirmed read was requested earlier");
        confirmed.Enqueue((read.Index, asked.Tag, asked.AskedAt));
    }

    public void Fail(ImmutableArray<ReadToken> tokens, ReplicaId? hint)
    {
        var failed = ImmutableArray.CreateBuilder<ReadTag>();
        foreach (var token in tokens)
        {
            Invariant.Holds(unconfirmed.Remove(token, out var asked), "a failed read was requested earlier");
            if (asked.Tag is { } tag)
            {
                failed.Add(tag);
            }
            else
            {
                bounded.RefreshFailed(hint);
            }
        }

        effects.Refuse(failed.ToImmutable(), RefusalKind.LeadershipLost, hint);
    }

    /// <summary>Serves the reads whose index the store has reached.</summary>
    public void Serve(LogIndex applied)
    {
        var tags = ImmutableArray.CreateBuilder<ReadTag>();
        var refresh = false;
        while (confirmed.TryPeek(out var next) && next.Index <= applied)
        {
            confirmed.Dequeue();
            refresh |= bounded.IndexReached(next.AskedAt, isRefresh: next.Tag is null);
            if (next.Tag is { } tag)
            {
                tags.Add(tag);
            }
        }

        if (tags.Count > 0)
        {
            effects.Emit(new ServeReads(tags.ToImmutable()));
        }

        ServeLeased(applied);
        if (refresh)
        {
            Refresh(bounded.Latest);
        }
    }

    /// <summary>Refuses the reads that wait for an entry of an earlier leader, which may never come.</summary>
    public void RefuseConfirmed()
    {
        effects.Refuse([.. confirmed.Select(read => read.Tag).OfType<ReadTag>()], RefusalKind.LeadershipLost, null);
        confirmed.Clear();
        bounded.RefreshFailed(null);
    }

    public void End()
    {
        ImmutableArray<ReadTag> tags =
        [
            .. confirmed.Where(read => read.Tag is not null).Select(read => read.Tag!.Value),
            .. unconfirmed.Where(read => read.Value.Tag is not null).OrderBy(read => read.Key.Value)
                .Select(read => read.Value.Tag!.Value),
            .. leased.Select(read => read.Tag),
            .. bounded.TakeAll(),
        ];
        confirmed.Clear();
        unconfirmed.Clear();
        leased.Clear();
        effects.Refuse(tags, RefusalKind.LeadershipLost, null);
    }

    private void RequestReadIndex(ReadTag tag, MonotonicTime now, bool forwards)
    {
        var token = new ReadToken(++tokens);
        switch (forwards ? replica.ForwardReadIndex(token) : replica.ReadIndex(token))
        {
            case ReadIndexResult.Accepted:
                unconfirmed.Add(token, (tag, now));
                break;
            case ReadIndexResult.NotLeader notLeader:
                effects.Refuse([tag], RefusalKind.NotLeader, notLeader.Hint);
                break;
            case ReadIndexResult.Busy:
                effects.Refuse([tag], RefusalKind.Busy, null);
                break;
            default:
                throw new InvariantException("every type of read result is handled");
        }
    }

    private void RequestLeaseRead(ReadTag tag, MonotonicTime now, LogIndex applied)
    {
        switch (replica.LeaseRead(now))
        {
            case LeaseReadResult.Held held:
                leased.Enqueue((held.Index, held.Term, tag));
                ServeLeased(applied);
                break;
            case LeaseReadResult.NotHeld:
                RequestReadIndex(tag, now, forwards: false);
                break;
            case LeaseReadResult.NotLeader notLeader:
                effects.Refuse([tag], RefusalKind.NotLeader, notLeader.Hint);
                break;
            default:
                throw new InvariantException("every type of lease read result is handled");
        }
    }

    private void Refresh(MonotonicTime now)
    {
        var token = new ReadToken(++tokens);
        switch (replica.ForwardReadIndex(token))
        {
            case ReadIndexResult.Accepted:
                unconfirmed.Add(token, (null, now));
                bounded.RefreshStarted(now);
                break;
            case ReadIndexResult.NotLeader notLeader:
                bounded.RefreshFailed(notLeader.Hint);
                break;
            default:
                bounded.RefreshFailed(null);
                break;
        }
    }

    private void ServeLeased(LogIndex applied)
    {
        while (leased.TryPeek(out var first) && first.Index <= applied)
        {
            var tags = ImmutableArray.CreateBuilder<ReadTag>();
            while (leased.TryPeek(out var next) && next.Index <= applied && next.Term == first.Term)
            {
                tags.Add(leased.Dequeue().Tag);
            }

            effects.Emit(new ServeLeaseReads(tags.ToImmutable(), first.Term));
        }
    }
}
