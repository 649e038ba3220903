using System.Collections.Immutable;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Recoveries;

/// <summary>What a read-only node records, and when it is ready. n1 leads g0, g1 and g2.</summary>
public sealed class StandbyTests
{
    private const string Unusable = "this read-only node's replicas of g1 are down or still joining";

    private static readonly MetaState Meta = new Fleet(nodes: 3, groups: 2).Meta.State;
    private static readonly NodeName N1 = new("n1");
    private static readonly GroupId G1 = new(1);
    private static readonly GroupId G2 = new(2);
    private static readonly ReplicaId Leader = new(1);
    private static readonly ReplicaId Own = new(4);
    private static readonly DirectoryId Owner = new(new Guid("00000000-0000-0000-0000-000000000001"));
    private static readonly LogPosition Committed = new(new LogIndex(17), new Term(2));

    private readonly LocalReplicas<string> _replicas = new();
    private readonly StandbyRecorder _notes = new(StandbyRecord.Empty);

    public StandbyTests()
    {
        var nodes = ImmutableSortedDictionary<ReplicaId, NodeName>.Empty.Add(Leader, N1);
        foreach (var group in Meta.Placements.Keys)
        {
            var hosted = new HostedReplica(group, Own, Membership.Of(Leader));
            _replicas.Add(new LocalReplica<string>(hosted, nodes) { Actor = "running" });
            Report(group);
        }
    }

    [Fact]
    public void The_record_survives_a_restart_and_gives_a_position_only_to_the_same_replica()
    {
        var notes = new StandbyRecorder(StandbyRecord.Decode(Saved(), Owner));
        _replicas.Find(G1)!.Report = null;

        notes.RecordCommits(_replicas);
        notes.RecordContact(N1, 9_000, Meta, _replicas);

        Assert.Equal(Committed, notes.Record.CommitOf(G1, Own));
        Assert.Null(notes.Record.CommitOf(G1, new ReplicaId(5)));
        Assert.Equal(1_000, notes.Record.CaughtUpAt);
        Assert.Equal(1_000, StandbyRecord.Decode(Saved(), Owner).Contacts["n1"]);
    }

    [Fact]
    public void A_damaged_or_foreign_record_counts_as_empty()
    {
        var text = Saved();

        Assert.Same(StandbyRecord.Empty, StandbyRecord.Decode(text, default));
        Assert.All(
            ["", text[..^3], text.Replace(" 17 ", " 19 ", StringComparison.Ordinal)],
            damaged => Assert.Same(StandbyRecord.Empty, StandbyRecord.Decode(damaged, Owner)));
    }

    [Fact]
    public void The_node_was_caught_up_when_its_slowest_group_last_was()
    {
        _notes.RecordContact(N1, 1_000, Meta, _replicas);
        Report(G1, lacksEntries: true);
        _notes.RecordContact(N1, 2_000, Meta, _replicas);
        Assert.Equal(1_000, _notes.Record.CaughtUpAt);

        Report(G1);
        Report(G2, lacksEntries: true);
        _notes.RecordContact(N1, 3_000, Meta, _replicas);
        Assert.Equal(2_000, _notes.Record.CaughtUpAt);

        // A voter that leads nothing says nothing about the logs.
        Report(G2);
        _notes.RecordContact(new NodeName("n2"), 4_000, Meta, _replicas);
        Assert.Equal(2_000, _notes.Record.CaughtUpAt);
    }

    [Theory, InlineData("joining"), InlineData("down"), InlineData("restarting"), InlineData("absent")]
    public void A_node_without_a_usable_copy_is_ready_only_while_it_can_pass_reads_on(string fault)
    {
        Assert.Equal(new NodeHealth.Serving(), Health(isLinked: true));
        Assert.True(Assert.IsType<NodeHealth.Serving>(Health(isLinked: false)).IsCutOff);

        var replica = _replicas.Find(G1)!;
        Report(G1, isJoining: fault == "joining");
        replica.Actor = fault == "down" ? null : replica.Actor;
        replica.StartCount += fault == "restarting" ? 1 : 0;
        if (fault == "absent")
        {
            _replicas.Remove(G1);
        }

        Assert.Equal(
            new NodeHealth.Serving { Warning = $"{Unusable}, so it passes their reads on to the voters" },
            Health(isLinked: true));
        Assert.Equal(
            new NodeHealth.NotServing($"{Unusable}, and it reaches no voter of those groups"), Health(isLinked: false));
    }

    [Fact]
    public void A_node_that_is_cut_off_needs_no_copy_of_a_group_without_shards()
    {
        _replicas.Remove(MetaState.MetaGroup);

        Assert.True(Assert.IsType<NodeHealth.Serving>(Health(isLinked: false)).IsCutOff);
    }

    private NodeHealth Health(bool isLinked) =>
        HealthRules.OfReadOnly(new NodeHealth.Serving(), Meta, _replicas, _ => isLinked);

    private string Saved()
    {
        _notes.RecordContact(N1, 1_000, Meta, _replicas);
        _notes.RecordCommits(_replicas);
        return _notes.Record.Encode(Owner);
    }

    private void Report(GroupId group, bool isJoining = false, bool lacksEntries = false)
    {
        var index = Committed.Index;
        var status = new ReplicaStatus(
            Own, ReplicaRole.Follower, Committed.Term, Leader, index, index, index, Committed, default,
            Membership.Of(Leader).WithLearners(Own), []);
        var sizes = ImmutableSortedDictionary<ShardId, RangeSize>.Empty;
        _replicas.Find(group)!.Report = new ReplicaReport(group, status, null, [], sizes)
        {
            ReadOnlyProgress = new ReadOnlyReplicaProgress(Committed, isJoining, lacksEntries),
        };
    }
}
