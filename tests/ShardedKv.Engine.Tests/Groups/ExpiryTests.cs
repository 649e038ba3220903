using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Groups.GroupUnderTest;

namespace ShardedKv.Engine.Tests.Groups;

/// <summary>When a key that expires is there, and how it goes.</summary>
public sealed class ExpiryTests
{
    private readonly GroupUnderTest _group = Serving(shards: 1);
    private long _sequence;

    [Fact]
    public void A_key_is_there_until_an_entry_says_that_its_time_has_come()
    {
        Do(Of("k", "v", 1000));

        Pass(999);
        Assert.Equal(TimeSpan.FromMilliseconds(1), Assert.IsType<Found>(_group.Get("k")).ExpiresIn);

        Pass(1);
        Assert.Equal("NotFound", _group.Text("k"));
    }

    /// <summary>Replicas at one revision may differ in whether the key is there; no replica at the next one has it.</summary>
    [Fact]
    public void Who_is_told_that_it_is_gone_reads_it_nowhere_in_the_same_session()
    {
        Do(Of("k", "v", 1000));
        using var before = _group.Store.Snapshot();
        Pass(1000);

        var mark = _group.Get("k").Mark;

        Assert.Equal(new Revision(2), mark!.Value.Revision);
        Assert.IsType<TooStale>(_group.Machine.Read(new Get(Key.FromText("k")) { Tier = ReadTier.Session(SessionToken.Empty.With(mark)) }, before));
    }

    /// <summary>A watch goes on behind a listing's mark, and the next revision may be a write of any key.</summary>
    [Fact]
    public void A_scan_that_hides_a_key_is_marked_with_the_revision_that_it_shows_unless_it_is_in_a_session()
    {
        Do(Of("k", "v", 1000));
        Pass(1000);
        using var snapshot = _group.Store.Snapshot();
        var scan = new ScanShard(new Scan(KeyRange.All), new RoutingRange(0, RoutingRange.EndMax), 1000);
        var ofSession = scan with { Scan = scan.Scan with { Tier = ReadTier.Session(SessionToken.Empty) } };

        var listed = Assert.IsType<Scanned>(_group.Machine.Read(scan, snapshot));
        var inSession = Assert.IsType<Scanned>(_group.Machine.Read(ofSession, snapshot));

        Assert.Equal((0, new Revision(1)), (listed.Rows.Length, listed.Mark!.Value.Revision));
        Assert.Equal((0, new Revision(2)), (inSession.Rows.Length, inSession.Mark!.Value.Revision));
    }

    /// <summary>The last case is a key that only the clock calls expired, which a listing still shows.</summary>
    [Theory]
    [InlineData(ScanContent.Values, 0, 900), InlineData(ScanContent.Keys, 0, 900)]
    [InlineData(ScanContent.Values, 500, 400), InlineData(ScanContent.Values, 5000, 1)]
    public void A_listed_key_has_the_time_that_it_has_left_also_over_the_wire(ScanContent content, long idle, double left)
    {
        Do(Of("login", "v", 1000));
        Do(new Put(Key.FromText("owner"), default));
        Pass(100);
        using var snapshot = _group.Store.Snapshot();
        var scan = new ScanShard(
            new Scan(KeyRange.All) { Content = content }, new RoutingRange(0, RoutingRange.EndMax), 1000);

        var listed = Assert.IsType<Scanned>(_group.Machine.Read(scan, snapshot, _group.Now.After(idle)));
        var received = ScanCodec.DecodeRows(ScanCodec.Encode(listed.Rows));

        Assert.Equal([left, null], received.Select(row => row.ExpiresIn?.TotalMilliseconds));
    }

    [Fact]
    public void What_only_a_clock_says_is_told_to_nobody_who_could_see_it_otherwise_later()
    {
        Do(Of("k", "v", 1000));
        using var snapshot = _group.Store.Snapshot();
        var get = new Get(Key.FromText("k"));

        Assert.Equal(TimeSpan.FromMilliseconds(300), Assert.IsType<Found>(Read(get, 700)).ExpiresIn);
        Assert.All(
            [ReadTier.Linearizable, ReadTier.Lease, ReadTier.Session(SessionToken.Empty), ReadTier.Bounded(TimeSpan.FromSeconds(9))],
            tier => Assert.IsType<Busy>(Read(get with { Tier = tier }, 1000)));
        Assert.Equal(new NotFound(), Read(get with { Tier = ReadTier.Eventual }, 1000));

        KvReply Read(Get request, long later) => _group.Machine.Read(request, snapshot, Start.After(later));
    }

    [Fact]
    public void Each_write_of_the_key_keeps_changes_or_ends_its_time_as_it_says()
    {
        Do(Of("k", "v", 1000));

        Assert.Equal(1000, After(new Append(Key.FromText("k"), new byte[1])));
        Assert.Equal(1000, After(new PutHash(Key.FromText("k"), new byte[1])));
        Assert.Equal(70, After(new Expire(Key.FromText("k"), TimeSpan.FromMilliseconds(69.5))));
        Assert.Null(After(new Expire(Key.FromText("k"), null)));
        Assert.Equal(50, After(new CompareAndSet(Key.FromText("k"), new IfPresent(), new byte[1]) { ExpiresAfter = TimeSpan.FromMilliseconds(50) }));
        Assert.Null(After(new Put(Key.FromText("k"), new byte[1])));
        Assert.Equal(new NotFound(), Do(new Expire(Key.FromText("other"), TimeSpan.FromSeconds(1))));
        Assert.Null(_group.Machine.FirstExpiry);
    }

    [Fact]
    public void A_write_after_the_end_finds_the_key_absent_and_takes_a_revision_for_that()
    {
        Do(Of("a", "v", 1000));
        Do(Of("b", "v", 1000));
        Do(Of("c", "v", 1000));
        Pass(1000);

        Assert.Equal(new ConditionFailed(null), Do(new CompareAndSet(Key.FromText("a"), new IfPresent(), default)));
        Assert.Equal(new NotFound(), Do(new Delete(Key.FromText("b"))));
        Assert.Equal(new Done(new Revision(7)), Do(new Append(Key.FromText("c"), new byte[] { 65 })));
        Assert.Equal("A@v7", _group.Text("c"));
    }

    [Fact]
    public void Only_keys_whose_time_has_passed_are_removed_each_with_a_revision()
    {
        Do(Of("a", "v", 1000));
        Do(Of("b", "v", 999));
        Do(Of("c", "v", 1001));
        Pass(1000);
        Do(Of("b", "again", 5000));

        var removal = Find()!;

        Assert.Equal("a", Assert.Single(Removed(removal)));
        Assert.Empty(Removed(removal));
        Assert.Null(Find());
        Assert.Equal(("NotFound", "again@v5", "v@v3"), (_group.Text("a"), _group.Text("b"), _group.Text("c")));
        Assert.Equal(new Done(new Revision(7)), Do(Of("d", "v", 1)));
    }

    [Fact]
    public void A_command_removes_as_many_keys_as_its_bound_allows_the_oldest_first()
    {
        for (var i = 0; i < 1030; i++)
        {
            Do(Of($"k{i}", "v", 3000 - i));
        }

        Pass(3000);

        Assert.Equal("k1029", Removed(Find()!)[0]);
        Assert.Equal(["k5", "k4", "k3", "k2", "k1", "k0"], Removed(Find()!));
    }

    [Fact]
    public void The_first_time_is_known_through_every_change_and_after_a_restart()
    {
        Do(Of("a", "v", 500));
        Do(Of("b", "v", 300));
        Assert.Equal(Start.After(300), _group.Machine.FirstExpiry);

        Do(Of("b", "v", 900));
        Assert.Equal(Start.After(500), _group.Machine.FirstExpiry);

        Do(new Delete(Key.FromText("a")));
        _group.Reopen();
        Assert.Equal(Start.After(900), _group.Machine.FirstExpiry);
    }

    /// <summary>The remaining time survives, and the time in between does not count.</summary>
    [Fact]
    public void A_backup_has_what_is_left_of_a_keys_time_and_a_restore_begins_with_that()
    {
        Do(Of("k", "v", 1000));
        Do(Of("over", "v", 10));
        Pass(400);
        BackupRow[] rows = [.. _group.Machine.Export(new ShardId(0), default, _group.Store.Snapshot())!.Rows()];
        var target = Serving(shards: 1);

        target.ApplyBytes(GroupCommandCodec.Encode(RestoreTests.Part(0, 40) with { Rows = [.. rows] }));

        // What is over and not removed yet belongs to the shard's revision, too, and has no time left.
        Assert.Equal([("k", 600), ("over", 1)], rows.Select(row => (row.Key.ToString(), row.ExpiresIn!.Value.TotalMilliseconds)));
        Assert.Equal(TimeSpan.FromMilliseconds(600), Assert.IsType<Found>(target.Get("k")).ExpiresIn);
        Assert.Equal(FeatureLevels.Expiry, CommandLevel.Of(RestoreTests.Part(0, 40) with { Rows = [.. rows] }));
    }

    /// <summary>A store passes deleted rows one by one until it has cleared up after them: with fifty thousand of them, each look for the next thousand would.</summary>
    [Fact]
    public void Who_looks_for_keys_that_are_over_begins_behind_those_that_are_gone()
    {
        for (var key = 0; key < 30; key++)
        {
            Do(Of($"k{key:00}", "v", 100));
        }

        Pass(100);
        Assert.Equal(10, Removed(_group.Machine.FindExpired(_group.Store.Snapshot(), _group.Now, keysMax: 10)!).Length);
        var store = new ScannedStore(_group.Store.Snapshot());

        Assert.NotNull(_group.Machine.FindExpired(store, _group.Now, keysMax: 10));

        var from = Assert.Single(store.Scans);
        Assert.Equal("k10", System.Text.Encoding.UTF8.GetString(from.Span[^3..]));
    }

    private sealed class ScannedStore(IStoreSnapshot store) : IStoreSnapshot
    {
        public List<ReadOnlyMemory<byte>> Scans { get; } = [];

        public LogPosition Applied => store.Applied;

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value) => store.TryGet(key, out value);

        public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end)
        {
            Scans.Add(first);
            return store.Scan(first, end);
        }

        public void Dispose() => store.Dispose();
    }

    private static Put Of(string key, string value, long milliseconds) =>
        new(Key.FromText(key), System.Text.Encoding.UTF8.GetBytes(value)) { ExpiresAfter = TimeSpan.FromMilliseconds(milliseconds) };

    private KvReply Do(KvWrite write) => _group.Apply(GroupUnderTest.Of(++_sequence, write, lowWater: _sequence - 1)) is var reply ? reply with { Mark = null, ShardTime = null } : null!;

    private double? After(KvWrite write)
    {
        Assert.True(Do(write) is Done or Replaced);
        return Assert.IsType<Found>(_group.Get("k")).ExpiresIn?.TotalMilliseconds;
    }

    /// <summary>And an entry says so, that changes nothing else.</summary>
    private void Pass(long milliseconds)
    {
        _group.Now = _group.Now.After(milliseconds);
        _group.ApplyBytes();
    }

    private byte[]? Find() => _group.Machine.FindExpired(_group.Store.Snapshot(), _group.Now);

    private string[] Removed(byte[] removal) => [.. Assert.IsType<ExpiredRemoved>(Assert.Single(_group.ApplyBytes(removal))).Keys.Select(key => key.ToString())];
}
