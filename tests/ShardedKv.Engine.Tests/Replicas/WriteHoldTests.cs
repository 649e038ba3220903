using ShardedKv.Core.Requests;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>How long a cut keeps a leader's writes waiting.</summary>
public sealed class WriteHoldTests
{
    private static readonly Guid Cut = new(1, 0, 0, new byte[8]);
    private static readonly Guid Other = new(2, 0, 0, new byte[8]);

    private readonly ReplicaUnderTest _under = new();

    public WriteHoldTests()
    {
        _under.Effects();
        Ask(Cut, CutPhase.Pin);
        _under.Replica.Write("held", new byte[] { 1 });
    }

    [Fact]
    public void A_write_waits_from_the_pin_to_the_check()
    {
        _under.Pass(100);
        Assert.Empty(Applied());

        Ask(Cut, CutPhase.Check, _under.Replica.Status.LastLog.Index);

        Assert.Equal(["held"], Applied());
    }

    [Fact]
    public void Neither_a_held_write_nor_a_new_one_follows_the_cut_of_a_last_point()
    {
        _under.Replica.RefuseWrites(true);
        Assert.IsType<Busy>(_under.Single<AnswerRequests<string>>().Reply);

        Ask(Cut, CutPhase.Check, _under.Replica.Status.LastLog.Index);
        _under.Replica.Write("refused", new byte[] { 2 });
        Assert.Empty(Applied());

        _under.Replica.RefuseWrites(false);
        _under.Replica.Write("later", new byte[] { 3 });
        Assert.Equal(["later"], Applied());
    }

    [Fact]
    public void Writes_go_on_by_themselves_and_the_check_then_fails()
    {
        var pinned = _under.Replica.Status.LastLog.Index;
        _under.Pass(149);
        Assert.Empty(Applied());
        _under.Pass(1);
        Assert.Equal(["held"], Applied());

        Ask(Cut, CutPhase.Check, pinned);

        Assert.Same(CutAnswer.Failed, _under.Single<AnswerRequests<string>>().Reply);
    }

    [Fact]
    public void Another_cut_neither_ends_nor_lengthens_the_hold()
    {
        _under.Pass(100);
        Ask(Other, CutPhase.Pin);
        Ask(Other, CutPhase.Drop);
        Assert.Empty(Applied());

        _under.Pass(50);

        Assert.Equal(["held"], Applied());
    }

    [Fact]
    public void Writes_flow_for_four_times_as_long_as_they_were_held()
    {
        _under.Pass(50);
        Ask(Cut, CutPhase.Drop);
        Assert.Equal(["held"], Applied());

        _under.Pass(199);
        Ask(Other, CutPhase.Pin);
        _under.Replica.Write("free", new byte[] { 2 });
        Assert.Equal(["free"], Applied());

        _under.Pass(1);
        Ask(Other, CutPhase.Pin);
        _under.Replica.Write("held again", new byte[] { 3 });
        Assert.Empty(Applied());
    }

    private void Ask(Guid cut, CutPhase phase, LogIndex at = default) =>
        _under.Replica.Read("cut", RequestCodec.Encode(new CutStep(cut, phase, default) { At = at }));

    private IEnumerable<string?> Applied() =>
        [.. _under.Effects().OfType<ApplyEntry<string>>().SelectMany(apply => apply.Origins)];
}
