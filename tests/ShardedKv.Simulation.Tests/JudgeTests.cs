using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Linearizability.Checking;
using static ShardedKv.Simulation.Tests.WrittenHistory;

namespace ShardedKv.Simulation.Tests;

/// <summary>Each test gives the judge a right history, and a wrong one that differs in one point.</summary>
public sealed class JudgeTests
{
    private const string NoOrder = "No order";
    private const string WrongTier = "A read shows a state that its tier does not allow";

    private static readonly OutcomeUnknown Unknown = new("");
    private static readonly Rejected Lost = new(RejectReason.LockLost, "");
    private static readonly Key Lock = Key.FromText("lock");
    private static readonly AcquireLock First = new(Lock, LockHolder.FromText("first"), Ms(100));
    private static readonly AcquireLock Second = new(Lock, LockHolder.FromText("second"), Ms(100));

    [Fact]
    public void A_read_shows_the_last_acknowledged_write()
    {
        Tells(With(Shown("2", 2)), With(Shown("1", 1)), NoOrder);

        static WrittenHistory With(KvReply read) => TwoPuts().At(200, new Get(A), read);
    }

    [Fact]
    public void A_key_is_not_present_to_if_and_absent_to_then()
    {
        var guarded = new Transaction([new Compare(A, new IfPresent())], [new Increment(A, -1)], []);

        Tells(With(999, 2).Expired(A, 3), With(-1, 3).Expired(A, 2), NoOrder);

        WrittenHistory With(long sum, long revision) => new WrittenHistory()
            .Put(0, A, "1000", 1, expiresAfter: 30)
            .At(20, guarded, new TransactionDone(null, [new Counted(new Revision(revision), sum)]), answered: 60)
            .Wrote(A, revision, $"{sum}");
    }

    [Fact]
    public void A_key_does_not_expire_during_a_batch()
    {
        Tells(With(Shown("1", 1)), With(new NotFound()), NoOrder);

        static WrittenHistory With(KvReply second) => Expiring()
            .At(200, new Batch([new Get(A), new Get(A)]), new BatchDone([Shown("1", 1), second]));
    }

    [Fact]
    public void A_key_does_not_expire_early()
    {
        Tells(Expiring().At(95, new Get(A), new NotFound()), Expiring().At(50, new Get(A), new NotFound()), NoOrder);
    }

    [Fact]
    public void An_expired_key_does_not_come_back()
    {
        Tells(With(Shown("1", 1), new NotFound()), With(new NotFound(), Shown("1", 1)), NoOrder);

        static WrittenHistory With(KvReply first, KvReply second) =>
            Expiring().At(200, new Get(A), first).At(300, new Get(A), second);
    }

    [Fact]
    public void A_transaction_is_not_seen_half_done()
    {
        var both = new Transaction([], [new Put(A, Bytes("1")), new Put(C, Bytes("1"))], []);

        Tells(With(Shown("1", 1)), With(new NotFound()), NoOrder);

        WrittenHistory With(KvReply other) => new WrittenHistory()
            .At(0, both, Unknown).Wrote(A, 1, "1").Wrote(C, 1, "1")
            .At(20, new GetMany([A, C]), new ManyAnswered([Shown("1", 1), other]));
    }

    [Fact]
    public void A_refused_transaction_changes_nothing()
    {
        var refused = new TransactionRefused(A, new Rejected(RejectReason.NotANumber, ""));

        Tells(
            Refused().At(40, new Get(C), new NotFound()),
            Refused().Wrote(C, 1, "1").At(40, new Get(C), Shown("1", 1)),
            NoOrder);

        WrittenHistory Refused() => new WrittenHistory()
            .Put(0, A, "text", 1)
            .At(20, new Transaction([], [new Put(C, Bytes("1")), new Increment(A)], []), refused);
    }

    [Fact]
    public void Only_a_write_with_an_unknown_outcome_may_take_effect_later()
    {
        Tells(With(Unknown), With(new Unavailable("")), NoOrder);

        static WrittenHistory With(KvReply reply) => new WrittenHistory()
            .At(0, new Put(A, Bytes("1")), reply).Wrote(A, 1, "1")
            .At(20, new Get(A), new NotFound())
            .At(40, new Get(A), Shown("1", 1));
    }

    [Fact]
    public void A_write_under_an_id_takes_effect_once()
    {
        Tells(With("other"), With("same"), NoOrder);

        static WrittenHistory With(string id) => new WrittenHistory()
            .At(0, new Increment(A) { Id = RequestId.FromText("same") }, Unknown).Wrote(A, 1, "1")
            .At(20, new Increment(A) { Id = RequestId.FromText(id) }, new Counted(new Revision(2), 2)).Wrote(A, 2, "2");
    }

    [Fact]
    public void A_resend_gets_the_first_answer()
    {
        var put = new CompareAndSet(A, new IfAbsent(), Bytes("1")) { Id = RequestId.FromText("same") };
        var failed = new ConditionFailed(new PresentValue(new Revision(1), null));

        Tells(With(DoneAt(1)), With(failed), "A write that was sent again");

        WrittenHistory With(KvReply again) =>
            new WrittenHistory().At(0, put, DoneAt(1)).Wrote(A, 1, "1").At(20, put, again);
    }

    [Fact]
    public void A_listing_has_every_key_of_its_range()
    {
        ScannedRow[] rows = [new(A, new Revision(2), Bytes("2")), new(C, new Revision(1), Bytes("3"))];

        Tells(With(rows), With(rows[..1]), NoOrder);

        static WrittenHistory With(ScannedRow[] shown) =>
            TwoPuts().Put(150, C, "3", 1).At(200, new Scan(KeyRange.All), new Scanned([.. shown], shown.Length, null));
    }

    [Fact]
    public void A_count_has_the_keys_that_were_there_throughout()
    {
        Tells(With(1), With(0), WrongTier);

        static WrittenHistory With(long count) =>
            TwoPuts().At(200, new Scan(KeyRange.All) { Content = ScanContent.Count }, new Scanned([], count, null));
    }

    [Fact]
    public void A_replica_shows_nothing_older_than_the_tier_allows()
    {
        Tells(With(ReadTier.Session(Token(A, 1))), With(ReadTier.Session(Token(A, 2))), WrongTier);
        Tells(With(ReadTier.Bounded(Ms(150))), With(ReadTier.Bounded(Ms(50))), WrongTier);
        Tells(With(ReadTier.Eventual), With(ReadTier.Eventual, "never written"), WrongTier);

        static WrittenHistory With(ReadTier tier, string value = "1") =>
            TwoPuts().At(200, new Get(A) { Tier = tier }, Shown(value, 1));
    }

    [Fact]
    public void A_watch_reports_each_change_once_and_in_order()
    {
        var (one, two) = (Change(ChangeKind.Put, A, 1, "1"), Change(ChangeKind.Put, A, 2, "2"));

        Tells(With(one, two), With(two), "A watch does not report");
        Tells(With(one, two), With(one, one, two), "A watch does not report");
        Tells(With(one, two), With(two, one), "A watch does not report");

        static WrittenHistory With(params KeyChange[] changes) => TwoPuts()
            .At(200, new Watch(KeyRange.All) { From = SessionToken.Empty }, new Watched([.. changes], Token(A, 2)));
    }

    [Fact]
    public void A_write_that_no_watch_reports_is_wrong()
    {
        Tells(Written().Wrote(A, 1, "1"), Written(), NoOrder);

        static WrittenHistory Written() => new WrittenHistory().At(0, new Put(A, Bytes("1")), DoneAt(1));
    }

    [Fact]
    public void A_lock_does_not_pass_on_early()
    {
        Tells(Locked().At(100, Second, Held(6)), Locked().At(50, Second, Held(6)), "A holder lost its lock");
    }

    [Fact]
    public void Each_holder_gets_a_higher_token()
    {
        Tells(Locked().At(200, Second, Held(6)), Locked().At(200, Second, Held(5)), "Two holders");
        Tells(Locked().At(200, Second, Held(6)), Locked().At(200, Second, Held(4)), "A lock is held");
    }

    [Fact]
    public void The_current_token_is_not_refused()
    {
        Tells(With(new NotFound()), With(Lost), "A holder lost its lock");

        static WrittenHistory With(KvReply reply) => Locked().At(20, Fenced(A, 5), reply);
    }

    [Fact]
    public void A_token_that_was_never_issued_is_refused()
    {
        Tells(With(Lost), With(new NotFound()), "A token that was never issued");

        static WrittenHistory With(KvReply reply) => Locked().At(20, Fenced(A, 99), reply);
    }

    [Fact]
    public void A_stale_token_is_refused_in_a_shard_that_the_next_holder_has_used()
    {
        Tells(With(C), With(B), "A shard accepted a token");

        static WrittenHistory With(Key late) => Locked()
            .At(200, Second, Held(6)).At(220, Fenced(A, 6), new NotFound()).At(240, Fenced(late, 5), new NotFound());
    }

    [Fact]
    public void A_listing_of_sizes_shows_the_true_size()
    {
        Tells(Listed(bytes: 1), Listed(bytes: 2), "A listing shows the wrong size");

        static WrittenHistory Listed(long bytes)
        {
            var row = new ScannedRow(A, new Revision(2), new ListedSize(bytes, new ShardId(0)).Encode());
            return TwoPuts().At(200, new Scan(KeyRange.All) { View = ScanView.Sizes }, new Scanned([row], 1, null));
        }
    }

    [Fact]
    public void A_listing_of_locks_shows_a_held_lock_and_whether_it_was_broken()
    {
        Tells(Listed(Row(isBroken: false)), Listed(Row(isBroken: true)), "A listing is wrong about whether");
        Tells(Listed(Row(isBroken: false)), Listed(), "A holder lost its lock");

        static ScannedRow Row(bool isBroken) =>
            new(Lock, new Revision(5), new ListedLock(new LockClient(null, null), isBroken, 0, []).Encode());

        static WrittenHistory Listed(params ScannedRow[] rows) => Locked().At(
            20, new Scan(KeyRange.Only(Lock)) { View = ScanView.Locks }, new Scanned([.. rows], rows.Length, null));
    }

    [Fact]
    public void A_search_that_gives_up_says_so()
    {
        var history = new WrittenHistory { Options = new WrittenHistory().Options with { SearchStepsMax = 1 } };

        var judgement = history.Put(0, A, "1", 1).Put(20, A, "2", 2).Put(40, A, "3", 3).Judged();

        Assert.Equal(Verdict.Unknown, judgement.Verdict);
    }

    private static WrittenHistory TwoPuts() => new WrittenHistory().Put(0, A, "1", 1).Put(100, A, "2", 2);

    private static WrittenHistory Expiring() => new WrittenHistory().Put(0, A, "1", 1, expiresAfter: 100).Expired(A, 2);

    private static WrittenHistory Locked() => new WrittenHistory().At(0, First, Held(5));

    private static LockHeld Held(long token) => new(new LockToken(Lock, token), Ms(100));

    private static Get Fenced(Key key, long token) => new(key) { Holding = new LockToken(Lock, token) };

    private static void Tells(WrittenHistory right, WrittenHistory wrong, string rule)
    {
        var (accepted, refused) = (right.Judged(), wrong.Judged());

        Assert.True(accepted.Verdict == Verdict.Ok, accepted.Report());
        Assert.Equal(Verdict.Illegal, refused.Verdict);
        Assert.StartsWith(rule, refused.Explanation, StringComparison.Ordinal);
    }
}
