using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>What a replica keeps for a cut, and for how long.</summary>
public sealed class CutPinsTests : IDisposable
{
    private static readonly ShardId Shard = new(0);

    private readonly GroupUnderTest _group = GroupUnderTest.Serving(shards: 1);
    private readonly HashSet<Pinned> _open = [];
    private readonly CutPins<Pinned> _pins;
    private long _sequence;

    public CutPinsTests() => _pins = new(GroupUnderTest.Group, new ReplicaId(1), () => new Pinned(_group, _open));

    public void Dispose() => _pins.Dispose();

    [Fact]
    public void An_export_has_the_parts_of_committed_transactions_and_none_of_the_others()
    {
        foreach (var key in (string[])["a", "c", "d", "f"])
        {
            Apply(Put(key, "old"));
        }

        var committed = Prepare(Put("b", "new"), new Delete(Key.FromText("c")), Put("f", "new"), Put("g", "new"));
        Prepare(Put("d", "undecided"));

        var cut = Take(0, new CutDecision(committed, Decision.Then, Key.FromText("b")));
        Apply(Put("a", "later"));

        var (store, decisions) = _pins.Use(cut, Shard, default)!.Value;
        var export = store.Machine.Export(Shard, default, store.Snapshot, decisions)!;
        Assert.Equal(
            ["a=old", "b=new", "d=old", "f=new", "g=new"],
            export.Rows().Select(row =>
                $"{Encoding.UTF8.GetString(row.Key.Span)}={Encoding.UTF8.GetString(row.Value.Span)}"));
        Assert.Equal(export.Header.Revision, export.Rows().Max(row => row.Revision));
        Assert.DoesNotContain(export.Rows(), row => row.Revision.Value is > 4 and < 1_000_000_000);
    }

    [Fact]
    public void A_repeated_pin_does_not_replace_the_snapshot()
    {
        var (cut, applied) = (Take(0), _group.Store.Applied);
        Apply(Put("a", "later"));

        _pins.Serve(new CutStep(cut, CutPhase.Pin, default), default);

        Assert.Equal(applied, _pins.Use(cut, Shard, default)!.Value.Store.Snapshot.Applied);
    }

    [Fact]
    public void A_cut_is_kept_while_it_is_used_and_released_soon_after_its_last_shard()
    {
        var cut = Take(0);
        _pins.Sweep(new(59_999));
        Assert.NotNull(_pins.Use(cut, Shard, new(59_999)));
        _pins.Sweep(new(100_000));
        _pins.Sent(cut, Shard, new(100_000));
        _pins.Sweep(new(109_999));
        Assert.Single(_open);

        _pins.Sweep(new(110_000));

        Assert.Empty(_open);
        Assert.Null(_pins.Use(cut, Shard, new(110_000)));
    }

    [Fact]
    public void Abandoned_cuts_cannot_be_exported_and_never_displace_a_valid_one()
    {
        var valid = Take(0);
        Guid[] abandoned = [.. Enumerable.Range(0, 10).Select(_ => Guid.NewGuid())];

        Array.ForEach(abandoned, cut => _pins.Serve(new CutStep(cut, CutPhase.Pin, default), new(3)));

        Assert.Equal(5, _open.Count);
        Assert.Equal([valid], abandoned.Append(valid).Where(cut => _pins.Use(cut, Shard, new(4)) is not null));
    }

    [Fact]
    public void A_fifth_cut_waits_until_one_of_four_is_no_longer_used()
    {
        Guid[] cuts = [Take(0), Take(0), Take(0), Take(0)];
        Array.ForEach(cuts[1..], cut => _pins.Use(cut, Shard, new(20_000)));
        Assert.True(_pins.Serve(new CutStep(Guid.NewGuid(), CutPhase.Probe, default), new(24_999)).HasFailed);

        Take(25_000);

        Assert.Equal(cuts[1..], cuts.Where(cut => _pins.Use(cut, Shard, new(25_000)) is not null));
    }

    private static Put Put(string key, string value) => new(Key.FromText(key), Encoding.UTF8.GetBytes(value));

    private void Apply(KvRequest request) => _group.Apply(GroupUnderTest.Of(++_sequence, request));

    private Guid Prepare(params KvRequest[] operations)
    {
        var step = new TransactionStep(operations[0].Key, StepKind.Prepare, Guid.NewGuid())
        {
            Then = [.. operations],
            Keys = [Key.FromText("decider")],
            IsAttempt = true,
        };
        Apply(step);
        return step.Transaction;
    }

    private Guid Take(long now, params CutDecision[] decisions)
    {
        var step = new CutStep(Guid.NewGuid(), CutPhase.Pin, default)
        {
            At = _group.Store.Applied.Index,
            Decisions = [.. decisions],
        };
        foreach (var phase in (CutPhase[])[CutPhase.Pin, CutPhase.Check, CutPhase.Keep])
        {
            Assert.False(_pins.Serve(step with { Phase = phase }, new(now)).HasFailed);
        }

        return step.Cut;
    }

    private sealed class Pinned : IPinnedStore
    {
        private readonly HashSet<Pinned> _open;

        public Pinned(GroupUnderTest group, HashSet<Pinned> open)
        {
            (Machine, Snapshot, _open) = (group.Machine, group.Store.Snapshot(), open);
            open.Add(this);
        }

        public ShardGroupMachine Machine { get; }

        public IStoreSnapshot Snapshot { get; }

        public void Dispose() => _open.Remove(this);
    }
}
