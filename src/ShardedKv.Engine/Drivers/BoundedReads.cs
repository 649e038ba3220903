using System.Collections.Immutable;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Serves reads that accept data up to a given age. It tracks the latest time at which the store is known to
/// have held everything that was committed.</summary>
/// <remarks>A read for which that time is too old waits for a refresh, which is a ReadIndex request to the leader.
/// <c>Reads</c> sends the refresh, and at most one is in flight.</remarks>
internal sealed class BoundedReads(EffectQueue effects)
{
    private readonly List<(ReadTag Tag, TimeSpan Max, MonotonicTime AskedAt)> waiting = [];

    // Null until the store has reached the index of a confirmed read.
    private MonotonicTime? freshAt;

    // When the refresh in flight was requested. Null if none is in flight.
    private MonotonicTime? refreshing;

    public int Count => waiting.Count;

    /// <summary>The store holds everything that was committed at this time. Null if no such time is known
    /// yet.</summary>
    public MonotonicTime? FreshAt => freshAt;

    /// <summary>The latest time that the replica has been given.</summary>
    public MonotonicTime Latest { get; private set; }

    public void AdvanceTime(MonotonicTime now) => Latest = now > Latest ? now : Latest;

    /// <summary>Serves the read at once if the store is fresh enough, and otherwise queues it.</summary>
    /// <returns>True if the read was queued and the caller must start a refresh.</returns>
    public bool ServeOrQueue(ReadTag tag, TimeSpan max, MonotonicTime now)
    {
        if (IsFresh(max))
        {
            effects.Emit(new ServeReads([tag]));
            return false;
        }

        waiting.Add((tag, max, now));
        return refreshing is null;
    }

    public void RefreshStarted(MonotonicTime now) => refreshing = now;

    /// <summary>Records that the store has reached the read index that was requested at <paramref name="askedAt"/>, and
    /// serves the reads for which it is now fresh enough. If this ends a refresh, the remaining reads that arrived no
    /// later than its start are refused.</summary>
    /// <returns>True if reads that arrived during the refresh need another one.</returns>
    public bool IndexReached(MonotonicTime askedAt, bool isRefresh)
    {
        freshAt = freshAt is { } before && before > askedAt ? before : askedAt;
        Answer(read => IsFresh(read.Max), tags => effects.Emit(new ServeReads(tags)));
        if (!isRefresh)
        {
            return false;
        }

        refreshing = null;
        Answer(read => read.AskedAt <= askedAt, tags => effects.Refuse(tags, RefusalKind.TooStale, null));
        return waiting.Count > 0;
    }

    /// <summary>Refuses all waiting reads as too stale, because the refresh failed or could not be started.</summary>
    public void RefreshFailed(ReplicaId? hint)
    {
        refreshing = null;
        Answer(_ => true, tags => effects.Refuse(tags, RefusalKind.TooStale, hint));
    }

    public ImmutableArray<ReadTag> TakeAll()
    {
        ImmutableArray<ReadTag> tags = [.. waiting.Select(read => read.Tag)];
        waiting.Clear();
        return tags;
    }

    private bool IsFresh(TimeSpan max) =>
        freshAt is { } at && Latest.Milliseconds - at.Milliseconds <= max.TotalMilliseconds;

    private void Answer(
        Predicate<(ReadTag Tag, TimeSpan Max, MonotonicTime AskedAt)> which, Action<ImmutableArray<ReadTag>> answer)
    {
        var answered = waiting.FindAll(which);
        if (answered.Count > 0)
        {
            waiting.RemoveAll(which);
            answer([.. answered.Select(read => read.Tag)]);
        }
    }
}
