using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Tests.Network;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>A leader lets writes that have long found their keys locked follow the step that frees them.</summary>
public sealed class LockedWritesTests
{
    private static readonly Key Hot = Key.FromText("hot");
    private static readonly Key Other = Key.FromText("other");
    private static readonly long Starved = (long)LockWaiters<string>.StarvesAfter.TotalMilliseconds;

    private readonly ReplicaUnderTest _under = new();

    [Fact]
    public void One_that_was_turned_away_a_moment_ago_is_not_kept_back()
    {
        _under.Replica.FoundLocked("young");
        _under.Pass(Starved - 1);

        Write("young", Prepare(Hot));

        Assert.Equal(["young"], Logged());
    }

    [Fact]
    public void Those_that_starve_get_the_key_by_how_long_they_have_waited_and_before_a_newcomer()
    {
        Starve("put", "first", "second");
        Write("second", Prepare(Hot));
        Write("first", Prepare(Hot));
        Write("put", new Put(Hot, new byte[1]));
        Assert.Empty(Logged());

        Write("frees another", Resolve(Other));
        Write("frees it", Resolve(Hot));
        Write("newcomer", Prepare(Hot));
        Write("frees it again", Resolve(Hot));

        Assert.Equal(["frees another", "frees it", "put", "first", "newcomer", "frees it again", "second"], Logged());
    }

    [Fact]
    public void One_whose_key_nobody_frees_goes_on_after_a_tenth_of_a_second()
    {
        Starve("late");
        Write("late", Prepare(Hot));

        _under.Tick(later: 80);
        Assert.Empty(Logged());
        _under.Tick(later: 20);

        Assert.Equal(["late"], Logged());
    }

    [Fact]
    public void One_that_has_not_asked_for_a_second_is_forgotten()
    {
        Starve("gone");
        _under.Tick(later: 1_000);

        Write("gone", Prepare(Hot));

        Assert.Equal(["gone"], Logged());
    }

    [Fact]
    public void Those_that_are_kept_back_are_answered_when_the_replica_ends()
    {
        Starve("kept");
        Write("kept", Prepare(Hot));

        _under.Replica.Failed(StopCause.StoreRefused, "the store's write failed");

        Assert.Equal("kept", Assert.Single(_under.Single<AnswerRequests<string>>().Origins));
    }

    [Fact]
    public void A_starving_write_of_two_keys_keeps_younger_transactions_from_locking_either_until_it_is_applied()
    {
        var both = new Batch([new Increment(Hot), new Increment(Other)]);
        Starve("both");
        Write("both", both);
        Write("frees one", Resolve(Hot));
        Assert.Equal(["frees one", "both"], Logged());
        _under.Replica.FoundLocked("both");
        Applied();

        Write("newcomer", Prepare(Hot));
        Assert.Equal(["newcomer"], TurnedAway());
        Write("frees the other", Resolve(Other));
        Write("both", both);
        Assert.Equal(["frees the other", "both"], Logged());
        Applied();

        Write("newcomer", Prepare(Hot));
        Assert.Equal(["newcomer"], Logged());
    }

    [Fact]
    public void A_starving_listing_keeps_younger_transactions_from_its_range_only_while_it_asks()
    {
        Starve("older");
        ScanFor(milliseconds: 240);

        Write("inside", Prepare(Hot));
        Assert.Equal(["inside"], TurnedAway());
        Write("outside", Prepare(Other));
        Write("older", Prepare(Hot));
        Write("frees it", Resolve(Hot));
        Assert.Equal(["outside", "frees it", "older"], Logged());

        _under.Pass((long)LockWaiters<string>.ReservedFor.TotalMilliseconds);
        Write("inside", Prepare(Hot));
        Assert.Equal(["inside"], Logged());
    }

    [Fact]
    public void A_listing_that_waits_for_a_stuck_transaction_leaves_its_range_to_others_half_of_the_time()
    {
        ScanFor(milliseconds: 2_000);
        var logged = 0;

        for (var attempt = 0; attempt < 50; attempt++)
        {
            ScanFor(milliseconds: 40);
            Write($"writer {attempt}", Prepare(Hot));
            logged += Logged().Count;
        }

        Assert.Equal(25, logged);
    }

    [Fact]
    public void Between_distant_nodes_a_write_is_remembered_and_kept_until_the_step_that_frees_its_key_can_come()
    {
        _under.Replica.Links = Distances.Of(300);
        Starve("far");
        _under.Tick(later: 1_000);
        Write("far", Prepare(Hot));

        _under.Tick(later: 900);
        Write("frees it", Resolve(Hot));

        Assert.Equal(["frees it", "far"], Logged());
    }

    [Fact]
    public void Between_distant_nodes_a_reservation_lasts_until_the_next_attempt_can_come()
    {
        _under.Replica.Links = Distances.Of(300);
        ScanFor(milliseconds: 1_600);

        _under.Pass(700);
        Write("inside", Prepare(Hot));

        Assert.Equal(["inside"], TurnedAway());
    }

    [Fact]
    public void The_reservation_of_a_distant_clients_listing_lasts_until_its_next_attempt_can_come()
    {
        ScanFor(milliseconds: 570, every: 190);

        _under.Pass(190);
        Write("inside", Prepare(Hot));
        Assert.Equal(["inside"], TurnedAway());

        _under.Pass(100);
        Write("later", Prepare(Hot));
        Assert.Equal(["later"], Logged());
    }

    [Fact]
    public void The_reservation_of_a_distant_clients_write_lasts_until_its_next_attempt_can_come()
    {
        Starve("both");
        Write("both", new Batch([new Increment(Hot), new Increment(Other)]));
        Write("frees one", Resolve(Hot));
        Assert.Equal(["frees one", "both"], Logged());
        _under.Replica.FoundLocked("both");

        _under.Pass(190);
        Write("newcomer", Prepare(Hot));

        Assert.Equal(["newcomer"], TurnedAway());
    }

    private static TransactionStep Prepare(Key key) => new(key, StepKind.Prepare, Guid.NewGuid()) { Then = [new Increment(key, 1)], Keys = [Other] };

    private static TransactionStep Resolve(Key key) => new(key, StepKind.Resolve, Guid.NewGuid()) { Decision = Decision.Then, Keys = [key] };

    private void Starve(params string[] oldestFirst)
    {
        foreach (var origin in oldestFirst)
        {
            _under.Replica.FoundLocked(origin);
            _under.Pass(1);
        }

        _under.Pass(Starved);
    }

    private void Write(string origin, KvWrite write) =>
        _under.Replica.Write(origin, CommandCodec.Encode(new Command(new SessionStamp(new SessionId(Guid.NewGuid()), new LogTime(1), 1, 0), write)));

    /// <summary>A listing of the hot key's prefix finds it locked and keeps asking again.</summary>
    private void ScanFor(int milliseconds, int every = 40)
    {
        var scan = new ScanShard(new Scan(KeyRange.Prefix("h")), new RoutingRange(0, 1L << 32), 1024);
        for (; milliseconds > 0; milliseconds -= every)
        {
            _under.Pass(every);
            _under.Replica.Read("listing", FoundLockedField.AddTo(RequestCodec.Encode(scan), new LogTime(1)));
        }
    }

    private void Applied() => _under.Replica.Applied(_under.Driver.Status.Commit, null);

    private List<string> TurnedAway()
    {
        var answer = _under.Single<AnswerRequests<string>>();
        Assert.IsType<KeyLocked>(answer.Reply);
        return [.. answer.Origins];
    }

    private List<string?> Logged() => [.. _under.Effects().OfType<ApplyEntry<string>>().SelectMany(entry => entry.Origins)];
}
