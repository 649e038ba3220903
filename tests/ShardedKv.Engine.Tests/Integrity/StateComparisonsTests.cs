using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Integrity;

/// <summary>What a node says of its replicas' states, how often, and what it makes of the others' word.</summary>
public sealed class StateComparisonsTests
{
    private static readonly GroupId Group = new(1);
    private static readonly ReplicaId Own = new(1);
    private static readonly ReplicaId Second = new(2);
    private static readonly ReplicaId Third = new(3);
    private static readonly NodeName There = new("n2");
    private static readonly Membership Three = Membership.Of(Own, Second, Third);

    private readonly StateComparisons comparisons = new();

    /// <summary>A message may be lost, and in a silent group no other note follows.</summary>
    [Fact]
    public void A_note_is_sent_three_times_ten_seconds_apart_to_the_nodes_that_are_known()
    {
        comparisons.HandleLocalCheckpoint(Note(Own, at: 7, hash: 1), Three, [There, new NodeName("never seen")], At(0));

        Assert.Equal([0, 10, 20], SentAt(0, 1, 9, 10, 19, 20, 30, 40, 1000));
    }

    [Fact]
    public void A_newer_note_takes_the_place_of_the_one_before()
    {
        var newer = Note(Own, at: 9, hash: 2);
        comparisons.HandleLocalCheckpoint(Note(Own, at: 7, hash: 1), Three, [There], At(0));
        comparisons.HandleLocalCheckpoint(newer, Three, [There], At(1));

        var (node, notes) = Assert.Single(comparisons.Due(At(1), _ => true));

        Assert.Equal((There, newer), (node, Assert.Single(notes)));
    }

    /// <summary>Who has just started may have missed what was noted in a silence long ago.</summary>
    [Fact]
    public void Who_is_heard_to_differ_is_told_once_more_what_this_replica_noted()
    {
        comparisons.HandleLocalCheckpoint(Note(Own, at: 7, hash: 1), Three, [There], At(0));
        Assert.Equal([0, 10, 20], SentAt(0, 10, 20, 30));

        Assert.Null(comparisons.HandlePeerCheckpoint(Note(Third, at: 7, hash: 1), Three));
        Assert.Equal([Second], Assert.IsType<HashComparison.OthersDiffer>(
            comparisons.HandlePeerCheckpoint(Note(Second, at: 7, hash: 2), Three)).Replicas.ToArray());

        Assert.Equal([40], SentAt(40, 50));
    }

    [Fact]
    public void A_replica_that_a_majority_contradicts_is_named_and_a_replica_that_is_down_is_not()
    {
        comparisons.HandleLocalCheckpoint(Note(Own, at: 7, hash: 1), Three, [There], At(0));
        Assert.Null(comparisons.HandlePeerCheckpoint(Note(Second, at: 7, hash: 2), Three));
        Assert.Null(comparisons.HandlePeerCheckpoint(Note(Third, at: 7, hash: 2), members: null));

        var verdict = Assert.IsType<HashComparison.SelfDiffers>(
            comparisons.HandlePeerCheckpoint(Note(Third, at: 7, hash: 2), Three));

        Assert.Equal(new LogIndex(7), verdict.At);
        Assert.Equal([Second, Third], verdict.Agreeing.ToArray());
        comparisons.Forget(Group);
        Assert.Null(comparisons.HandlePeerCheckpoint(Note(Third, at: 7, hash: 2), Three));
    }

    /// <summary>Another replica of this node's group that has the same number is a copy, or this one's own word that came back.</summary>
    [Fact]
    public void What_another_node_says_under_this_replicas_number_counts_for_nothing()
    {
        comparisons.HandleLocalCheckpoint(Note(Own, at: 7, hash: 1), Three, [There], At(0));
        comparisons.HandlePeerCheckpoint(Note(Second, at: 7, hash: 2), Three);

        Assert.Null(comparisons.HandlePeerCheckpoint(Note(Own, at: 7, hash: 2), Three));

        Assert.IsType<HashComparison.OthersDiffer>(
            comparisons.HandlePeerCheckpoint(Note(Third, at: 7, hash: 1), Three));
    }

    private static CheckpointReport Note(ReplicaId replica, long at, ulong hash) => new(
        Group, replica, new StateCheckpoint(new LogIndex(at), [new SectionHash(StateSection.Records, hash)]));

    private static MonotonicTime At(long seconds) => new(seconds * 1000);

    /// <returns>The seconds at which <see cref="There"/>, and nobody else, was to be told something.</returns>
    private List<long> SentAt(params long[] seconds) => [.. seconds.Where(second => comparisons.Due(At(second), node => node == There).Keys.SequenceEqual([There]))];
}
