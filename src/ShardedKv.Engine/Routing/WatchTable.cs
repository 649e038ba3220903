using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Core.Routing;

/// <summary>Clients of this node that wait for changes. However many they are, each shard that they watch is asked once at a time, and tells its news as soon as there are any.</summary>
/// <remarks>Nothing is kept of a client between two of its requests, so none can be too slow. One that is further behind than what was heard here lately has its own questions asked.</remarks>
/// <param name="ask">Has a question brought to its shard, until the deadline; the last one hears the answer.</param>
/// <param name="answer">Tells a client.</param>
internal sealed class WatchTable<TClient>(
    RouterOptions options,
    Func<KvRequest, long, Action<KvReply, MonotonicTime>, MonotonicTime, PendingRequest<TClient>> ask,
    Action<PendingRequest<TClient>, KvReply> answer)
{
    private static readonly TimeSpan Unwanted = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan KeepInterval = TimeSpan.FromHours(1);

    /// <summary>After it a shard's question is asked anew, if anybody wants to know yet.</summary>
    private static readonly TimeSpan QuestionMax = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ShardId, ShardFeed> feeds = [];
    private readonly List<WaitingWatch<TClient>> waiting = [];
    private ClusterId cluster;

    /// <summary>What was told last to those who watch all shards: most ask with it again, and are told the same once more.</summary>
    private SessionToken? tips;

    public int Count => waiting.Count;

    /// <param name="request">Its request is a watch that has begun.</param>
    public void Accept(PendingRequest<TClient> request, Configuration configuration, MetaState meta, MonotonicTime now)
    {
        if (waiting.Count >= options.WatchesMax)
        {
            answer(request, new Busy(TimeSpan.FromSeconds(1)));
            return;
        }

        cluster = meta.Cluster;
        var watch = (Watch)request.Request;
        Accept(new WaitingWatch<TClient>(request, watch, RangeShards.Of(watch.Range, configuration, meta.Limits.Hashing)), now);
    }

    /// <summary>Nothing has changed until their deadlines: that is an answer, too.</summary>
    public void Tick(MonotonicTime now)
    {
        foreach (var watch in waiting.Where(watch => now.Milliseconds >= watch.Request.Deadline).ToArray())
        {
            Answer(watch, []);
        }

        Forget();
    }

    /// <summary>Ends them all.</summary>
    public void Close(KvReply reply)
    {
        foreach (var watch in waiting.ToArray())
        {
            Answer(watch, reply);
        }

        Forget();
        feeds.Clear();
    }

    private void Accept(WaitingWatch<TClient> watch, MonotonicTime now)
    {
        var changes = ImmutableArray.CreateBuilder<KeyChange>();
        foreach (var shard in watch.Shards)
        {
            var seen = watch.SeenOf(shard.Shard);
            var feed = FeedOf(shard, seen, now);
            if (seen >= feed.Since)
            {
                changes.AddRange(watch.Among(feed.After(seen)));
            }
            else
            {
                watch.Behind.Add(shard.Shard, seen);
            }
        }

        if (changes.Count > 0)
        {
            Answer(watch, changes.ToImmutable());
            return;
        }

        waiting.Add(watch);
        foreach (var shard in watch.Shards.Where(shard => watch.Behind.ContainsKey(shard.Shard)))
        {
            AskFor(watch, shard, now);
        }
    }

    private ShardFeed FeedOf(ShardAssignment shard, Revision seen, MonotonicTime now)
    {
        if (!feeds.TryGetValue(shard.Shard, out var feed))
        {
            feed = new ShardFeed(shard, seen);
            feeds.Add(shard.Shard, feed);
            Ask(feed, now);
        }

        feed.WantedAt = now;
        return feed;
    }

    private void Ask(ShardFeed feed, MonotonicTime now)
    {
        if (feed.KeptAt is { } kept && now.Milliseconds - kept.Milliseconds < KeepInterval.TotalMilliseconds)
        {
            ask(feed.Question, Until(now), (reply, at) => Heard(feed, reply, at), now);
            return;
        }

        ask(feed.Keep, Until(now), (_, at) =>
        {
            if (feeds.GetValueOrDefault(feed.Shard) == feed)
            {
                // Refused, as by a full disk, it may be kept all the same: the question will tell.
                feed.KeptAt = at;
                Ask(feed, at);
            }
        }, now);
    }

    private static long Until(MonotonicTime now) => now.Milliseconds + (long)QuestionMax.TotalMilliseconds;

    private void Heard(ShardFeed feed, KvReply reply, MonotonicTime now)
    {
        if (feeds.GetValueOrDefault(feed.Shard) != feed)
        {
            return;
        }

        if (reply is not (Watched or Unavailable))
        {
            Ended(feed, reply, now);
            return;
        }

        // A shard that nobody leads for a while will tell later what it has to.
        var news = reply is Watched told ? feed.Take(told, cluster) : [];
        var before = tips;
        Watched? shared = null;
        var isWatched = false;
        foreach (var watch in waiting.Where(watch => watch.Watches(feed.Shard)).ToArray())
        {
            isWatched = true;
            if (news.IsEmpty || watch.Behind.ContainsKey(feed.Shard) || watch.Among(news) is not { IsEmpty: false } changes)
            {
                continue;
            }

            var isUsual = watch is { Behind.Count: 0, Shards.Length: > 1 } && ReferenceEquals(watch.From, before) && changes == news;
            var answered = isUsual && shared is not null ? shared : AnswerOf(watch, changes);
            if (watch.Shards.Length > 1 && !answered.Next.Equals(tips))
            {
                tips = answered.Next;
            }

            shared = isUsual ? answered : shared;
            Answer(watch, ReferenceEquals(answered.Next, tips) || watch.Shards.Length == 1 ? answered : answered with { Next = tips! });
        }

        Forget();
        if (isWatched || now.Milliseconds - feed.WantedAt.Milliseconds < Unwanted.TotalMilliseconds)
        {
            Ask(feed, now);
        }
        else
        {
            feeds.Remove(feed.Shard);
        }
    }

    /// <summary>The shard does not tell what comes next. That concerns all who have come just as far; who is ahead of them begins a feed of their own.</summary>
    private void Ended(ShardFeed feed, KvReply reply, MonotonicTime now)
    {
        feeds.Remove(feed.Shard);
        var ahead = new List<WaitingWatch<TClient>>();
        foreach (var watch in waiting.Where(watch => watch.Watches(feed.Shard)).ToArray())
        {
            if (watch.SeenOf(feed.Shard) > feed.Tip)
            {
                watch.IsAnswered = true;
                watch.Behind.Clear();
                ahead.Add(watch);
            }
            else if (!watch.Behind.ContainsKey(feed.Shard))
            {
                Answer(watch, reply);
            }
        }

        Forget();
        foreach (var watch in ahead)
        {
            Accept(new WaitingWatch<TClient>(watch.Request, (Watch)watch.Request.Request, watch.Shards), now);
        }
    }

    /// <summary>What a client has missed is asked of the shard, for this client alone.</summary>
    private void AskFor(WaitingWatch<TClient> watch, ShardAssignment shard, MonotonicTime now)
    {
        var mark = KvReply.MarkOf(shard.Shard, watch.Behind[shard.Shard]);
        ask(
            new Watch(watch.Range) { Shard = shard.Range, From = SessionToken.Empty.With(mark) },
            watch.Request.Deadline,
            (reply, at) => CaughtUp(watch, shard, reply, at),
            now);
    }

    private void CaughtUp(WaitingWatch<TClient> watch, ShardAssignment shard, KvReply reply, MonotonicTime now)
    {
        if (watch.IsAnswered)
        {
            return;
        }

        if (reply is not Watched told)
        {
            Answer(watch, reply);
        }
        else
        {
            var position = told.Mark is { } mark && mark.Revision > watch.Behind[shard.Shard] ? mark.Revision : watch.Behind[shard.Shard];
            watch.Behind[shard.Shard] = position;
            if (!told.Changes.IsEmpty)
            {
                Answer(watch, [.. told.Changes.Select(change => change with { At = change.At with { Cluster = cluster } })]);
            }
            else if (feeds.TryGetValue(shard.Shard, out var feed) && position >= feed.Since)
            {
                var missed = watch.Among(feed.After(position));
                watch.Behind.Remove(shard.Shard);
                if (!missed.IsEmpty)
                {
                    Answer(watch, missed);
                }
            }
            else
            {
                AskFor(watch, shard, now);
            }
        }

        Forget();
    }

    private void Answer(WaitingWatch<TClient> watch, ImmutableArray<KeyChange> changes) => Answer(watch, AnswerOf(watch, changes));

    private Watched AnswerOf(WaitingWatch<TClient> watch, ImmutableArray<KeyChange> changes) => watch.Answer(
        changes,
        watch.Shards.Select(shard => new ShardMark(shard.Shard, watch.PositionIn(shard.Shard, feeds.TryGetValue(shard.Shard, out var feed) ? feed.Tip : default))),
        cluster);

    private void Answer(WaitingWatch<TClient> watch, KvReply reply)
    {
        if (!watch.IsAnswered)
        {
            watch.IsAnswered = true;
            answer(watch.Request, reply);
        }
    }

    private void Forget() => waiting.RemoveAll(static watch => watch.IsAnswered);
}
