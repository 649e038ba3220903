using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>Decides when and how this node answers the clients that wait for changes.</summary>
/// <remarks>
/// The table keeps nothing about a client between two of its requests, so a slow client costs no memory. Changes come
/// from the shards' feeds. If a client is further behind than a feed's cache reaches, the missed changes are fetched
/// from the shard. A reply without changes is given only if the feed of every watched shard was recently confirmed. A
/// token that is ahead of a shard is rejected (<see cref="TokenAhead"/>).
/// <para>The router owns the table and calls <see cref="Tick"/> and <see cref="Close"/>. Request admission calls
/// <c>Accept</c>, and the region calls <see cref="Cancel"/>. The class is not thread-safe; on a node, all calls run
/// inside the region actor.</para>
/// </remarks>
internal sealed class WatchTable<TClient>
{
    /// <summary>
    /// Changes to other keys push a waiting client's position out of the shard's history. The client gets a new token
    /// when half of the guaranteed history is used up, so that it can still resume if this node stops.
    /// </summary>
    private const long TokenLagBytesMax = ChangeRows.HalfBytesMax / 2;

    /// <summary>The shortest interval between two such token updates.</summary>
    private const long TokenMilliseconds = 1_000;

    /// <summary>A shard gets at least this long to reply, also when the client's deadline is shorter.</summary>
    private const long ReplyMillisecondsMin = 200;

    /// <summary>
    /// A request travels to the leader and back, and may wait for another read's confirmation round before its own.
    /// </summary>
    private const int ReplyRoundTrips = 4;

    private static readonly Unavailable Silent = UnavailableReplies.WatchedShardSilent;

    private readonly RouterOptions _options;
    private readonly Action<PendingRequest<TClient>, KvReply> _answer;
    private readonly WaitingWatches<TClient> _waiting = new();
    private readonly ShardCaller<TClient> _caller;
    private readonly ShardFeeds<TClient> _feeds;
    private readonly MissedChanges<(WaitingWatch<TClient> Watch, ShardId Shard)> _missed;
    private MonotonicTime _tickedAt;

    /// <param name="answer">Answers a client.</param>
    public WatchTable(
        RouterOptions options,
        ShardCaller<TClient> caller,
        Action<PendingRequest<TClient>, KvReply> answer)
    {
        (_options, _answer) = (options, answer);
        _caller = caller;
        _feeds = new ShardFeeds<TClient>(options, caller, _waiting.AnyOf, DeliverChanges, FeedEnded);
        _missed = new(
            (question, take, now) =>
                caller.Call(question, now.Milliseconds + (long)_feeds.SilenceMax.TotalMilliseconds, take, now),
            behind => _waiting.Contains(behind.Watch),
            (behind, reply, now) => HandleMissed(behind.Watch, behind.Shard, reply, now));
    }

    public int Count => _waiting.Count;

    /// <inheritdoc cref="WaitingWatches{TClient}.Visits"/>
    public long Visits => _waiting.Visits;

    /// <summary>Answers a watch at once if it can, and otherwise keeps it waiting.</summary>
    /// <param name="request">A request for a <see cref="Watch"/> that already has a token to resume from.</param>
    public void Accept(PendingRequest<TClient> request, Configuration configuration, MetaState meta, MonotonicTime now)
    {
        if (Count >= _options.WatchesMax)
        {
            _answer(request, new Busy(TimeSpan.FromSeconds(1)));
            return;
        }

        _feeds.Configure(meta);
        var shards = RangeShards.Of(((Watch)request.Request).Range, configuration, meta.Limits.Hashing);
        Accept(new(request, shards) { AskedAt = now.Milliseconds, ProbesBefore = _feeds.Probes }, now);
    }

    /// <inheritdoc cref="ShardFeeds{TClient}.LeaderAnswered"/>
    public void LeaderAnswered(ShardId shard, MonotonicTime now) => _feeds.LeaderAnswered(shard, now);

    public bool IsAnyDue(MonotonicTime time) => _waiting.FirstDue(time) is not null;

    public void Tick(MonotonicTime now)
    {
        _tickedAt = now;
        _missed.Tick(now);
        foreach (var feed in _feeds.All.ToArray())
        {
            var isWatched = _waiting.AnyOf(feed.Shard);
            _feeds.Tick(feed, isWatched, now);
            if (isWatched && _feeds.IsSilent(feed, now))
            {
                Array.ForEach(_waiting.Of(feed.Shard), watch => TryEndSilent(watch, now));
            }
            else if (feed.BytesSinceTokens >= TokenLagBytesMax && now.Milliseconds >= feed.NextTokensAt)
            {
                ScheduleNewTokens(feed, now);
            }
        }

        while (_waiting.FirstDue(now) is { } due)
        {
            AnswerDue(due, now);
        }
    }

    /// <summary>
    /// Call when the client stops waiting. It is answered at once, with the newest token that it can have.
    /// </summary>
    /// <param name="request">The very object that was accepted.</param>
    public void Cancel(KvRequest request, MonotonicTime now)
    {
        if (_waiting.Find(request) is { } watch)
        {
            Answer(watch, IsCurrent(watch, now) ? AnswerOf(watch, []) : Silent);
        }
    }

    /// <summary>Ends all watches. A client whose token has become old gets a new one instead of the reply.</summary>
    public void Close(KvReply reply)
    {
        foreach (var watch in _waiting.All())
        {
            var last = IsCurrent(watch, _tickedAt) ? AnswerOf(watch, []) : null;
            Answer(watch, last is null || last.Next.Marks.SequenceEqual(watch.From.Marks) ? reply : last);
        }

        _feeds.Clear();
    }

    private void Accept(WaitingWatch<TClient> watch, MonotonicTime now)
    {
        var range = watch.WantsPersistence ? watch.Range : KeyRange.All;
        ShardFeed[] feeds =
            [.. watch.Shards.Select(shard => _feeds.Subscribe(shard, watch.From.Of(shard.Shard), range, now))];
        foreach (var feed in watch.WantsPersistence ? [] : feeds)
        {
            feed.OrdinaryUntil = Math.Max(feed.OrdinaryUntil, watch.Request.Deadline);
        }

        if (!TryValidateToken(watch, feeds, now))
        {
            return;
        }

        var changes = ImmutableArray.CreateBuilder<KeyChange>();
        var isAnySilent = false;
        foreach (var feed in feeds)
        {
            var seen = watch.From.Of(feed.Shard);
            isAnySilent |= _feeds.IsSilent(feed, now);
            if (seen < feed.Since)
            {
                watch.Behind.Add(feed.Shard, seen);
            }
            else if (seen < feed.Tip)
            {
                changes.AddRange(feed.After(seen).Where(watch.Wants));
            }
        }

        // The changes of other shards are delivered even while one shard is silent.
        if (changes.Count > 0)
        {
            _answer(watch.Request, AnswerOf(watch, changes.ToImmutable()));
            return;
        }

        _waiting.Add(watch);
        if (isAnySilent && TryEndSilent(watch, now))
        {
            return;
        }

        foreach (var shard in watch.Behind.Keys.Order())
        {
            FetchMissed(watch, shard, now);
        }
    }

    /// <summary>Checks that the watch's token is not ahead of any shard.</summary>
    /// <returns>False if the watch was rejected, or is held back until a shard reports its revision.</returns>
    private bool TryValidateToken(WaitingWatch<TClient> watch, ShardFeed[] feeds, MonotonicTime now)
    {
        ShardFeed? awaited = null;
        foreach (var feed in feeds)
        {
            // A silent shard must not hold back the others. Its part of the token is checked with a later request.
            if (watch.From.Of(feed.Shard) <= feed.Reached || _feeds.IsSilent(feed, now))
            {
                continue;
            }

            if (feed.LastProbe.Number <= watch.ProbesBefore)
            {
                _feeds.Probe(feed, now);
                awaited = feed;
            }
            else if (feed.LastProbe.HasRevision)
            {
                _answer(watch.Request, TokenAhead.Refusal(watch.From, feed.Shard, feed.Reached));
                return false;
            }
        }

        if (awaited is null)
        {
            return true;
        }

        watch.IsHeldBack = true;
        _waiting.Add(watch);
        awaited.WhenRevisionKnown.Enqueue(at =>
        {
            if (_waiting.Contains(watch))
            {
                AcceptAgain(watch, at);
            }
        });
        return false;
    }

    private void AcceptAgain(WaitingWatch<TClient> watch, MonotonicTime now)
    {
        _waiting.Remove(watch);
        Accept(watch.ResetCopy(), now);
    }

    private void DeliverChanges(ImmutableArray<KeyChange> news)
    {
        // Many clients of the same keys have the same token. They share one answer, which is then encoded once.
        (WaitingWatch<TClient> Watch, Watched Answer)? shared = null;
        foreach (var (watch, changes) in _waiting.Match(news))
        {
            var mayShare = changes == news && watch.Behind.Count == 0;
            if (mayShare && shared is var (first, same) && first.Shards.Length == watch.Shards.Length
                && (ReferenceEquals(first.From, watch.From) || first.From.Equals(watch.From)))
            {
                Answer(watch, same);
                continue;
            }

            var answer = AnswerOf(watch, changes);
            shared = mayShare ? (watch, answer) : shared;
            Answer(watch, answer);
        }
    }

    /// <summary>
    /// Passes the feed's last reply to the watches whose position was within the feed. All other watches of the shard
    /// are accepted again from the start.
    /// </summary>
    private void FeedEnded(ShardFeed feed, KvReply? reply, MonotonicTime now)
    {
        // The newest token comes first, because the next feed begins there.
        foreach (var watch in _waiting.Of(feed.Shard).OrderByDescending(watch => watch.From.Of(feed.Shard)))
        {
            var seen = watch.From.Of(feed.Shard);
            var isBehind = watch.IsHeldBack ? seen < feed.Since : watch.Behind.ContainsKey(feed.Shard);
            if (reply is not null && seen <= feed.Tip && !isBehind)
            {
                Answer(watch, reply);
            }
            else
            {
                AcceptAgain(watch, now);
            }
        }
    }

    /// <summary>Asks the shard for what this client has missed.</summary>
    private void FetchMissed(WaitingWatch<TClient> watch, ShardId shard, MonotonicTime now)
    {
        var from = SessionToken.Empty.With(KvReply.MarkOf(shard, watch.Behind[shard]));
        var question = new PollChanges(watch.Range, _feeds[shard].Assignment.Range, from)
        {
            WantsPersistence = watch.WantsPersistence,
        };
        watch.AskedAt = now.Milliseconds;
        _missed.Add((watch, shard), question, now);
    }

    private void HandleMissed(WaitingWatch<TClient> watch, ShardId shard, KvReply reply, MonotonicTime now)
    {
        if (reply is not Watched told)
        {
            Answer(watch, reply.MaySendAgain ? Silent : reply);
            return;
        }

        var position = watch.Behind[shard] = told.Mark?.Revision ?? watch.Behind[shard];
        if (!told.Changes.IsEmpty)
        {
            Answer(watch, AnswerOf(watch, [.. ShardFeed.InCluster(told.Changes, _feeds.Cluster)]));
        }
        else if (position < _feeds[shard].Since)
        {
            FetchMissed(watch, shard, now);
        }
        else
        {
            JoinFeed(watch, _feeds[shard], position, now);
        }
    }

    private void JoinFeed(WaitingWatch<TClient> watch, ShardFeed feed, Revision position, MonotonicTime now)
    {
        watch.Behind.Remove(feed.Shard);
        ImmutableArray<KeyChange> missed = [.. feed.After(position).Where(watch.Wants)];
        if (!missed.IsEmpty)
        {
            Answer(watch, AnswerOf(watch, missed));
        }
        else if (watch.IsOverdue)
        {
            AnswerDue(watch, now);
        }
        else
        {
            // The client's token is old by an unknown amount, so it gets a new one soon.
            _waiting.Reschedule(watch, Math.Min(watch.DueAt, now.Milliseconds + TokenMilliseconds));
        }
    }

    private void ScheduleNewTokens(ShardFeed feed, MonotonicTime now)
    {
        (feed.BytesSinceTokens, feed.NextTokensAt) = (0, now.Milliseconds + TokenMilliseconds);
        foreach (var watch in _waiting.Of(feed.Shard).Where(watch => watch.From.Of(feed.Shard) < feed.Tip))
        {
            _waiting.Reschedule(watch, watch.IsOverdue ? watch.DueAt : now.Milliseconds);
        }
    }

    /// <summary>
    /// Fails a watch that covers a silent shard, unless the watch is held back or still waits for missed changes from a
    /// shard that answers.
    /// </summary>
    private bool TryEndSilent(WaitingWatch<TClient> watch, MonotonicTime now)
    {
        var ends = !watch.IsHeldBack && watch.Behind.Keys.All(shard => _feeds.IsSilent(_feeds[shard], now));
        if (ends)
        {
            Answer(watch, Silent);
        }

        return ends;
    }

    private void AnswerDue(WaitingWatch<TClient> watch, MonotonicTime now)
    {
        var unconfirmed = LastUnconfirmed(watch, now);
        if (unconfirmed is null && watch is { IsHeldBack: false, Behind.Count: 0 })
        {
            Answer(watch, AnswerOf(watch, []));
            return;
        }

        if (now.Milliseconds < watch.Request.Deadline)
        {
            _waiting.Reschedule(watch, Math.Min(watch.Request.Deadline, now.Milliseconds + TokenMilliseconds));
            return;
        }

        var askedAt = unconfirmed?.Contact.ProbedAt?.Milliseconds ?? watch.AskedAt;
        var until = watch.IsOverdue ? watch.DueAt : askedAt + _caller.Links.Fit(ReplyMillisecondsMin, ReplyRoundTrips);
        if (now.Milliseconds >= until)
        {
            Answer(watch, Silent);
            return;
        }

        watch.IsOverdue = true;
        _waiting.Reschedule(watch, until);
        unconfirmed?.WhenConfirmed.Enqueue(at =>
        {
            if (_waiting.Contains(watch))
            {
                AnswerDue(watch, at);
            }
        });
    }

    private bool IsCurrent(WaitingWatch<TClient> watch, MonotonicTime now) =>
        watch is { IsHeldBack: false, Behind.Count: 0 } && LastUnconfirmed(watch, now) is null;

    /// <summary>Returns the last of the watch's feeds that is not confirmed, or null if all are.</summary>
    /// <remarks>
    /// Probes are sent in the order of the shards, and mostly answered in that order, so this feed is likely to be
    /// confirmed last.
    /// </remarks>
    private ShardFeed? LastUnconfirmed(WaitingWatch<TClient> watch, MonotonicTime now) =>
        watch.Shards.Select(shard => _feeds[shard.Shard]).LastOrDefault(feed => !_feeds.IsCurrent(feed, now));

    private Watched AnswerOf(WaitingWatch<TClient> watch, ImmutableArray<KeyChange> changes)
    {
        var reached = watch.Shards.Select(assignment => assignment.Shard).Select(shard =>
            new ShardMark(shard, watch.Behind.TryGetValue(shard, out var read) ? read : _feeds[shard].Tip));
        return new Watched(changes, watch.From.Reach(reached, _feeds.Cluster));
    }

    private void Answer(WaitingWatch<TClient> watch, KvReply reply)
    {
        _waiting.Remove(watch);
        _answer(watch.Request, reply);
    }
}
