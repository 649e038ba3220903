using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// Maintains a <see cref="ShardFeed"/> for each shard that clients of this node watch. However many clients there are,
/// each shard has one outstanding poll for its next changes, is probed about every second (<see cref="FeedContact"/>),
/// and has its change history renewed every hour.
/// </summary>
/// <remarks>
/// <see cref="WatchTable{TClient}"/> owns this object. It calls <see cref="Configure"/> and <see cref="Subscribe"/> for
/// each new watch, and <see cref="Tick"/> for each feed. A feed is dropped when no client has wanted it for
/// <see cref="SilenceMax"/>. Replies to the polls and probes of a dropped or replaced feed are ignored.
/// <para>A journal's index watches its shards permanently, but collects their changes only a few times a second.
/// Fetching the changes of each log entry separately would add two reads to every write. So a feed that serves only
/// Akka.Persistence pauses its polling while no client waits for it. While it has only one range, it also fetches no
/// other keys, such as the head that each write of an entity changes.</para>
/// </remarks>
/// <param name="isAwaited">Whether a client waits for a shard now.</param>
/// <param name="changed">Called with a shard's new changes.</param>
/// <param name="ended">Called with a feed that has ended, and the reply that ended it. The reply is null if a new feed
/// has replaced the old one.</param>
internal sealed class ShardFeeds<TClient>(
    RouterOptions options,
    ShardCaller<TClient> caller,
    Func<ShardId, bool> isAwaited,
    Action<ImmutableArray<KeyChange>> changed,
    Action<ShardFeed, KvReply?, MonotonicTime> ended)
{
    /// <summary>With more feeds than this, each is probed less often than once a second.</summary>
    private const int ProbesPerSecondMax = 1_000;

    /// <summary>The deadline of a feed's request. It is then made again if the feed is still needed.</summary>
    private const long RequestMillisecondsMax = 30_000;

    /// <summary>If a feed stays behind the leader for this long, its poll is waiting at the wrong replica.</summary>
    private const long ResendMilliseconds = 500;

    private const int ResendRoundTrips = 3;

    private const long RenewalMilliseconds = 3_600_000;
    private const long RenewalRetryMilliseconds = 1_000;

    private readonly SortedDictionary<ShardId, ShardFeed> _feeds = [];

    // When the shards of dropped feeds need their next renewal, so that a slow poller does not cause one each time.
    private readonly Dictionary<ShardId, long> _renewals = [];

    // The shards with a renewal in flight. A renewal can outlive its feed, and the next feed must not log another.
    private readonly HashSet<ShardId> _renewing = [];
    private int _shards = 1;

    public ClusterId Cluster { get; private set; }

    /// <summary>How many probes all feeds have sent. Each probe is numbered with this count.</summary>
    public long Probes { get; private set; }

    public IReadOnlyCollection<ShardFeed> All => _feeds.Values;

    /// <summary>How long a shard may leave a probe unanswered: enough for an election or a move.</summary>
    public TimeSpan SilenceMax { get; } = 4 * TimeSpan.FromSeconds(Math.Max(1, options.AttemptTimeout.TotalSeconds));

    private TimeSpan ProbeInterval => TimeSpan.FromSeconds(Math.Max(1, (double)_feeds.Count / ProbesPerSecondMax));

    /// <summary>The feed of a shard that a waiting client watches.</summary>
    public ShardFeed this[ShardId shard] => _feeds[shard];

    public bool IsSilent(ShardFeed feed, MonotonicTime now) => feed.Contact.HasWaited(SilenceMax, now);

    /// <summary>Whether the feed was up to date recently enough to tell a client that nothing has changed.</summary>
    public bool IsCurrent(ShardFeed feed, MonotonicTime now) =>
        feed.Contact.IsConfirmedWithin(ProbeInterval + SilenceMax, now);

    /// <summary>Applies the cluster's current metadata. Call it before <see cref="Subscribe"/>.</summary>
    public void Configure(MetaState meta)
    {
        Cluster = meta.Cluster;
        _shards = meta.Configurations.IsEmpty ? 1 : Math.Max(1, meta.Configurations[^1].Shards.Length);
    }

    /// <summary>
    /// Returns the shard's feed, and resumes it if it is paused. If there is none, it starts one after the revision
    /// <paramref name="seen"/>.
    /// </summary>
    /// <param name="range">The keys that the feed must have. One that lacks some is replaced by a feed of all keys.
    /// </param>
    public ShardFeed Subscribe(ShardAssignment shard, Revision seen, KeyRange range, MonotonicTime now)
    {
        if (_feeds.TryGetValue(shard.Shard, out var narrow) && narrow.Range != KeyRange.All && narrow.Range != range)
        {
            Drop(narrow);
            Subscribe(shard, narrow.Tip, KeyRange.All, now).Reached = narrow.Reached;
            ended(narrow, null, now);
        }

        if (!_feeds.TryGetValue(shard.Shard, out var feed))
        {
            feed = new ShardFeed(shard, seen, _shards) { Range = range };
            feed.RenewAt = _renewals.Remove(shard.Shard, out var due) ? due : feed.RenewAt;
            _feeds.Add(shard.Shard, feed);
            RenewWhenDue(feed, now);
            Poll(feed, now);
        }
        else if (feed.IsPaused)
        {
            Poll(feed, now);
        }

        feed.WantedAt = now;
        ProbeWhenDue(feed, now);
        return feed;
    }

    /// <param name="isWatched">Whether a client waits for the shard now.</param>
    public void Tick(ShardFeed feed, bool isWatched, MonotonicTime now)
    {
        feed.WantedAt = isWatched ? now : feed.WantedAt;
        var unwanted = now.Milliseconds - feed.WantedAt.Milliseconds;
        if (unwanted >= SilenceMax.TotalMilliseconds)
        {
            // A feed fetches every change of its shard, which slows writes down. Its last watcher has had time to
            // poll again.
            Drop(feed);
        }
        else
        {
            RenewWhenDue(feed, now);
            ProbeWhenDue(feed, now);
            ResendWhenStuck(feed, now);
            RepeatProbeWhenDue(feed, now);
            if (IsSilent(feed, now))
            {
                Run(feed.WhenRevisionKnown, now);
            }
        }
    }

    /// <summary>Probes the shard now, unless the feed still waits for a probe or for the changes that it named.
    /// </summary>
    public void Probe(ShardFeed feed, MonotonicTime now)
    {
        if (feed.Contact.MayProbe)
        {
            var sent = new SentProbe(++Probes, feed.Tip);
            feed.Contact.ProbeSent(now);
            var probe = SendRequest(feed, feed.Probe, (_, reply, at) => HandleProbeReply(feed, sent, reply, at), now);
            feed.RepeatProbe = sentBefore =>
                probe.WakeAt = probe.InFlight && probe.SentAt <= sentBefore ? 0 : probe.WakeAt;
        }
    }

    /// <summary>
    /// Call when a shard's leader has answered the start of a watch. A feed that still waits for that leader lost a
    /// message in an outage that is now over. It resends its probe at once, so that the new watch does not find the
    /// shard silent.
    /// </summary>
    public void LeaderAnswered(ShardId shard, MonotonicTime now)
    {
        foreach (var feed in _feeds.Values)
        {
            if (feed.Assignment.Shard == shard && feed.Contact.HasWaited(ProbeInterval, now))
            {
                feed.Contact.LeaderAnswered(now);
                feed.RepeatProbe?.Invoke(now.Milliseconds);
            }
        }
    }

    public void Clear() => _feeds.Clear();

    private void Drop(ShardFeed feed)
    {
        _feeds.Remove(feed.Shard);
        if (feed is { IsRenewalRefused: false, RenewAt: { } due })
        {
            _renewals[feed.Shard] = due;
        }
    }

    private void Poll(ShardFeed feed, MonotonicTime now)
    {
        feed.IsPaused = false;
        var question = SendRequest(feed, feed.NextPoll, HandleChanges, now);
        (feed.PolledAt, feed.Resend) = (now, () => question.WakeAt = 0);
    }

    private void HandleChanges(ShardFeed feed, KvReply reply, MonotonicTime now)
    {
        if (reply is Watched told)
        {
            // Watches that were held back for the shard's revision join the feed first, so that they get these changes.
            if (told.Mark is { } mark && mark.Revision > feed.Tip)
            {
                RecordRevision(feed, mark.Revision, now);
            }

            var news = feed.Append(told, Cluster);
            feed.Contact.Advanced(now);
            if (!news.IsEmpty)
            {
                changed(news);
            }

            Confirm(feed, now);
        }
        else if (!reply.MaySendAgain)
        {
            _feeds.Remove(feed.Shard);
            ended(feed, reply, now);
            return;
        }

        feed.IsPaused = MayPause(feed, now);
        if (!feed.IsPaused)
        {
            Poll(feed, now);
        }
    }

    private bool MayPause(ShardFeed feed, MonotonicTime now)
    {
        var hasOrdinaryClients = now.Milliseconds - (long)SilenceMax.TotalMilliseconds < feed.OrdinaryUntil;
        return !hasOrdinaryClients && !feed.Contact.IsBehind && !isAwaited(feed.Shard);
    }

    private void ResendWhenStuck(ShardFeed feed, MonotonicTime now)
    {
        if (feed.Contact.IsBehind
            && now.Milliseconds - feed.PolledAt.Milliseconds >= caller.Links.Fit(ResendMilliseconds, ResendRoundTrips))
        {
            feed.PolledAt = now;
            feed.Resend?.Invoke();
        }
    }

    /// <summary>
    /// Retries a probe at a fixed interval. With the exponential backoff of other requests, two lost attempts would
    /// make a shard count as silent for seconds after it became reachable again.
    /// </summary>
    private void RepeatProbeWhenDue(ShardFeed feed, MonotonicTime now)
    {
        var wait = Math.Max(ProbeInterval.TotalMilliseconds, options.AttemptTimeoutOn(caller.Links).TotalMilliseconds);
        feed.RepeatProbe?.Invoke(now.Milliseconds - (long)wait);
    }

    private void ProbeWhenDue(ShardFeed feed, MonotonicTime now)
    {
        if (feed.Contact.ProbedAt is not { } last
            || now.Milliseconds - last.Milliseconds >= ProbeInterval.TotalMilliseconds)
        {
            Probe(feed, now);
        }
    }

    private void HandleProbeReply(ShardFeed feed, SentProbe sent, KvReply reply, MonotonicTime now)
    {
        if (reply is Watched)
        {
            HandleRevision(feed, sent, reply.Mark?.Revision ?? default, now);
        }
        else if (reply is Compacted && feed.IsRenewalRefused)
        {
            // The leader has answered. It names no revision while the shard keeps no changes.
            feed.LastProbe = (sent.Number, HasRevision: false);
            feed.Contact.ProbeEnded(feed.Tip);
            Confirm(feed, now);
            Run(feed.WhenRevisionKnown, now);
        }
        else
        {
            feed.Contact.ProbeEnded(null);
            if (reply is Compacted && feed.RenewAt > now.Milliseconds + RenewalRetryMilliseconds)
            {
                feed.RenewAt = now.Milliseconds + RenewalRetryMilliseconds;
            }
        }
    }

    private void HandleRevision(ShardFeed feed, SentProbe sent, Revision newest, MonotonicTime now)
    {
        if (newest < sent.Tip)
        {
            // The first client's token was ahead of the shard, or the shard's data was replaced by an older copy. The
            // feed would receive nothing until the shard reached that revision, so it is replaced.
            _feeds.Remove(feed.Shard);
            var next = Subscribe(feed.Assignment, newest, feed.Range, now);
            (next.Reached, next.LastProbe) = (newest, (sent.Number, true));
            ended(feed, null, now);
            return;
        }

        feed.LastProbe = (sent.Number, HasRevision: true);
        feed.Contact.ProbeEnded(newest);
        feed.Contact.LeaderAnswered(now);
        Confirm(feed, now);
        RecordRevision(feed, newest, now);
        if (feed is { IsPaused: true, Contact.IsBehind: true })
        {
            Poll(feed, now);
        }
    }

    private static void RecordRevision(ShardFeed feed, Revision reached, MonotonicTime now)
    {
        feed.Reached = reached > feed.Reached ? reached : feed.Reached;
        Run(feed.WhenRevisionKnown, now);
    }

    private static void Confirm(ShardFeed feed, MonotonicTime now)
    {
        if (feed.Contact.TryConfirm(feed.Tip))
        {
            Run(feed.WhenConfirmed, now);
        }
    }

    /// <summary>Runs the queued callbacks. Callbacks that they enqueue wait for the next call.</summary>
    private static void Run(Queue<Action<MonotonicTime>> waiting, MonotonicTime now)
    {
        for (var left = waiting.Count; left > 0; left--)
        {
            waiting.Dequeue()(now);
        }
    }

    private void RenewWhenDue(ShardFeed feed, MonotonicTime now)
    {
        if (feed.RenewAt > now.Milliseconds || !_renewing.Add(feed.Shard))
        {
            return;
        }

        var (shard, renewal) = (feed.Shard, new KeepChanges(feed.Assignment.Range) { OmitsParts = true });
        feed.RenewAt = null;
        caller.Call(renewal, now.Milliseconds + RequestMillisecondsMax, Take, now);

        void Take(KvReply reply, MonotonicTime at)
        {
            _renewing.Remove(shard);
            if (_feeds.TryGetValue(shard, out var current))
            {
                HandleRenewalReply(current, reply, at);
            }
            else if (reply is Watched)
            {
                _renewals[shard] = at.Milliseconds + RenewalMilliseconds;
            }
        }
    }

    private void HandleRenewalReply(ShardFeed feed, KvReply reply, MonotonicTime now)
    {
        feed.IsRenewalRefused = reply is not Watched;
        feed.RenewAt = now.Milliseconds + (feed.IsRenewalRefused ? RenewalRetryMilliseconds : RenewalMilliseconds);
        if (!IsCurrent(feed, now))
        {
            Probe(feed, now);
        }
    }

    private PendingRequest<TClient> SendRequest(
        ShardFeed feed, KvRequest request, Action<ShardFeed, KvReply, MonotonicTime> take, MonotonicTime now)
    {
        return caller.Call(request, now.Milliseconds + RequestMillisecondsMax, TakeWhileFollowed, now);

        void TakeWhileFollowed(KvReply reply, MonotonicTime at)
        {
            if (_feeds.GetValueOrDefault(feed.Shard) == feed)
            {
                take(feed, reply, at);
            }
        }
    }

    /// <param name="Tip">The feed's tip when the probe was sent. If the leader reports a lower revision, the feed is
    /// invalid.</param>
    private readonly record struct SentProbe(long Number, Revision Tip);
}
