using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>The writes of a journal do not pay for its index's watch while the index is busy with other things.
/// </summary>
public sealed class RestingFeedTests
{
    private const int Writes = 20;

    private static readonly Key Outbox = Key.Of((byte[])[.. ReservedKeys.Prefix, PersistenceKeys.Watchable, 1]);
    private static readonly KeyRange Journal = KeyRange.Only(Outbox);

    private readonly WatchBench _bench = new(shards: 1);

    [Fact]
    public void Changes_are_fetched_together_when_the_journals_watcher_returns()
    {
        var from = WatchOneChange(Journal, Outbox);

        var fetches = FetchesDuringWrites();
        var news = Assert.IsType<Watched>(_bench.Do(new Watch(Journal) { From = from }));

        Assert.Equal(0, fetches);
        Assert.Equal(Enumerable.Range(2, Writes), news.Changes.Select(change => (int)change.Revision.Value));
    }

    [Fact]
    public void A_feed_with_an_ordinary_watcher_fetches_each_change_at_once()
    {
        WatchOneChange(Journal, Outbox);
        WatchOneChange(KeyRange.All, Key.FromText("k"));

        Assert.Equal(Writes, FetchesDuringWrites());
    }

    [Fact]
    public void A_resting_feed_catches_up_when_a_probe_finds_it_behind()
    {
        var from = WatchOneChange(Journal, Outbox);
        FetchesDuringWrites();

        _bench.Pass(TimeSpan.FromSeconds(2));
        _bench.Loses = _ => true;

        Assert.Equal(Writes, Assert.IsType<Watched>(_bench.Do(new Watch(Journal) { From = from })).Changes.Length);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_watcher_of_other_keys_gets_the_changes_that_the_journals_feed_has_left_out(bool isOrdinary)
    {
        var key = isOrdinary ? Key.FromText("k") : Key.Of((byte[])[.. Outbox.Span, 2]);
        var other = KeyRange.Only(key);
        _bench.Ask("journal", new Watch(Journal) { From = _bench.Begin(Journal) });
        _bench.Write(new Put(Outbox, default));
        var from = Assert.IsType<Watched>(_bench.AnswerTo("journal")).Next;
        _bench.Write(new Put(key, default), new Put(Outbox, default));
        var later = Assert.IsType<Watched>(_bench.Do(new Watch(Journal) { From = from })).Next;
        _bench.Ask("journal", new Watch(Journal) { From = later });

        var missed = Assert.IsType<Watched>(_bench.Do(new Watch(other) { From = from }));
        _bench.Ask("other", new Watch(other) { From = missed.Next });
        _bench.Write(new Put(key, default), new Put(Outbox, default));

        Assert.Equal(2, Assert.Single(missed.Changes).Revision.Value);
        Assert.Equal(4, Assert.Single(Assert.IsType<Watched>(_bench.AnswerTo("other")).Changes).Revision.Value);
        Assert.Equal(5, Assert.Single(Assert.IsType<Watched>(_bench.AnswerTo("journal")).Changes).Revision.Value);
    }

    private SessionToken WatchOneChange(KeyRange range, Key key)
    {
        _bench.Ask("watcher", new Watch(range) { From = _bench.Begin(range) });
        _bench.Write(new Put(key, default));
        return Assert.IsType<Watched>(_bench.AnswerTo("watcher")).Next;
    }

    private int FetchesDuringWrites()
    {
        var before = _bench.Sent;
        for (var left = Writes; left > 0; left--)
        {
            _bench.Write(new Put(Outbox, default));
        }

        return _bench.Sent - before;
    }
}
