using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Locks;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Locks as an operator lists and breaks them.</summary>
public sealed class OperatedLockTests
{
    private static readonly Key Name = Key.FromText("nightly");
    private static readonly TimeSpan Ten = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    private readonly WatchBench _bench = new();

    [Fact]
    public void A_listing_has_the_holder_its_age_and_the_waiters_in_their_order()
    {
        var token = Held("ann");
        _bench.Pass(TimeSpan.FromSeconds(1));
        _bench.Ask("bob", Acquire("bob"), Long);
        _bench.Ask("eve", Acquire("eve") with { Label = null }, Long);
        _bench.Pass(TimeSpan.FromSeconds(7));
        _bench.Do(Renew("ann"));

        var row = Assert.Single(List().Rows);

        var listed = ListedLock.Decode(row.Value.Span);
        Assert.Equal((Name, token, "ann"), (row.Key, row.Revision.Value, listed.Holder.Label));
        Assert.InRange(listed.Holder.Milliseconds!.Value, 7_900, 8_100);
        Assert.Equal(["bob", ""], listed.Waiters.Select(waiter => waiter.Label));
        Assert.All(listed.Waiters, waiter => Assert.InRange(waiter.Milliseconds!.Value, 6_900, 7_100));
    }

    [Fact]
    public void The_next_holder_keeps_its_label_and_its_age_begins_anew()
    {
        Held("ann");
        _bench.Ask("bob", Acquire("bob") with { Label = new string('é', 100) }, Long);
        _bench.Pass(TimeSpan.FromSeconds(3));

        _bench.Do(new ReleaseLock(Name, LockHolder.FromText("ann")));

        Assert.Equal(new LockClient(new string('é', 64), 0), ListedLock.Decode(List().Rows[0].Value.Span).Holder);
    }

    [Fact]
    public void A_listing_leaves_out_keys_and_what_other_shards_remember_of_a_token()
    {
        var token = new LockToken(Name, Held("ann"));
        foreach (var number in Enumerable.Range(0, 20))
        {
            Assert.IsType<Done>(_bench.Do(new Put(Key.FromText($"key{number}"), new byte[1]) { Holding = token }));
        }

        Assert.Equal([Name], List().Rows.Select(row => row.Key));
    }

    [Fact]
    public void A_broken_lock_cannot_be_renewed_and_passes_on_only_when_its_time_is_up()
    {
        var token = Held("ann");
        _bench.Ask("bob", Acquire("bob"), Long);

        Assert.Equal(token, Assert.IsType<LockTaken>(_bench.Do(new BreakLock(Name, token))).By.Number);

        Assert.True(ListedLock.Decode(List().Rows[0].Value.Span).IsRevoked);
        Assert.IsType<LockLost>(_bench.Do(Renew("ann")));
        Assert.IsType<LockTaken>(_bench.Do(Acquire("ann") with { Waits = false }));
        _bench.Pass(TimeSpan.FromSeconds(9));
        Assert.Null(_bench.AnswerTo("bob"));
        _bench.Pass(TimeSpan.FromSeconds(1.5));
        Assert.IsType<LockHeld>(_bench.AnswerTo("bob"));
        Assert.IsType<LockHeld>(_bench.Do(Renew("bob")));
    }

    [Fact]
    public void The_holder_of_a_broken_lock_that_waits_for_it_again_gets_a_new_token()
    {
        var token = Held("ann");
        _bench.Do(new BreakLock(Name, token));

        _bench.Ask("ann", Acquire("ann"), Long);
        Assert.Null(_bench.AnswerTo("ann"));
        _bench.Pass(TimeSpan.FromSeconds(11));

        Assert.True(Assert.IsType<LockHeld>(_bench.AnswerTo("ann")).Token.Number > token);
    }

    [Fact]
    public void A_release_of_a_broken_lock_also_gives_up_the_place_in_its_queue()
    {
        _bench.Do(new BreakLock(Name, Held("ann")));
        _bench.Ask("ann", Acquire("ann"), TimeSpan.FromSeconds(1));
        _bench.Pass(TimeSpan.FromSeconds(2));

        Assert.IsType<LockReleased>(_bench.Do(new ReleaseLock(Name, LockHolder.FromText("ann"))));

        Assert.Empty(List().Rows);
    }

    [Fact]
    public void A_lock_that_is_broken_at_once_fences_its_holder_and_a_repeat_spares_the_next()
    {
        var token = Held("ann");
        _bench.Ask("bob", Acquire("bob"), Long);
        var request = new BreakLock(Name, token) { AtOnce = true };

        Assert.IsType<LockReleased>(_bench.Do(request));

        Assert.IsType<LockHeld>(_bench.AnswerTo("bob"));
        Assert.IsType<LockLost>(_bench.Do(request));
        Assert.IsType<LockHeld>(_bench.Do(Renew("bob")));
        var late = new Put(Name, new byte[1]) { Holding = new LockToken(Name, token) };
        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(_bench.Do(late)).Reason);
    }

    /// <summary>The bytes are fixed: stores have them.</summary>
    [Fact]
    public void A_stored_lock_with_labels_is_read_and_written_unchanged()
    {
        var stored = Convert.FromHexString(
            "02" + "0000000000000007" + "0000000000002710" + "0a10" + new string('1', 32)
            + "1220" + "0a10" + new string('2', 32) + "1005" + "1806" + "2208" + "0a03626f62" + "109003"
            + "1a07" + "0a03616e6e" + "1064" + "2001");

        var row = LockRow.Decode(stored);

        Assert.Equal((7, true, 100), (row.Token, row.IsRevoked, row.Note!.Since.UnixMilliseconds));
        Assert.Equal("ann"u8, row.Note.Label.Span);
        Assert.Equal("bob"u8, Assert.Single(row.Waiters).Note!.Label.Span);
        Assert.Equal(stored, row.Encode());
    }

    private static AcquireLock Acquire(string client) => new(Name, LockHolder.FromText(client), Ten) { Label = client };

    private static RenewLock Renew(string client) => new(Name, LockHolder.FromText(client), Ten);

    private long Held(string client) => Assert.IsType<LockHeld>(_bench.Do(Acquire(client))).Token.Number;

    private Scanned List() => Assert.IsType<Scanned>(_bench.Do(new Scan(KeyRange.All) { View = ScanView.Locks }));
}
