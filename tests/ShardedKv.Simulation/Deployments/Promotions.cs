using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Deployments;

/// <summary>Kills a standby at a chosen step of its promotion, and tells whether all groups go on without it.</summary>
internal sealed class Promotions(World world, Hosts hosts)
{
    /// <summary>For each group: the new standby is placed and becomes a learner, both are placed as voters, and the
    /// joint change begins and ends.</summary>
    public const int StepsPerGroup = 5;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(2);

    /// <summary>A leader may promote a replica that has only just died, so the groups are judged after this time.
    /// </summary>
    private static readonly TimeSpan AftermathMax = TimeSpan.FromSeconds(2);

    private Shutdown? _killed;
    private TimeSpan _killedAt;

    /// <summary>Kills the node after so many changes of placements or memberships, or when none is left.</summary>
    public void KillAfter(int steps, SimulatedNode victim)
    {
        var (seen, first) = (Progress(), Progress().Count);
        world.Time.Every(Look, () =>
        {
            seen.UnionWith(Progress());
            if (seen.Count - first < steps && world.Meta.Placements.Values.Any(IsGrowing))
            {
                return true;
            }

            (_killed, _killedAt) = (hosts.Stop(victim, isKilled: true), world.Time.Now);
            return false;
        });
    }

    public bool AreAllServed() => _killed is { IsOver: true, Node: var dead }
        && world.Time.Now - _killedAt > AftermathMax
        && world.Meta.Placements.Values.All(placement => Leaders(placement.Group).Any(leader => Quorums.Of(
            leader.Membership, voter => placement.Find(voter) is { } placed && placed.Node != dead.Name)));

    private bool IsGrowing(Placement placement) => !world.Meta.Left.ContainsKey(placement.Group)
        && !Leaders(placement.Group).Any(leader => leader.Membership is { IsJoint: false, Voters.Length: > 2 });

    private IEnumerable<ReplicaStatus> Leaders(GroupId group) => hosts.Running.Select(node => node.Find(group))
        .OfType<ReplicaShell>().Select(shell => shell.Status).Where(status => status.Role == ReplicaRole.Leader);

    private HashSet<(GroupId, object)> Progress() =>
    [
        .. world.Meta.Placements.Values.SelectMany(placement => Leaders(placement.Group)
            .Select(leader => (object)leader.MembershipIndex).Append(placement.Version)
            .Select(step => (placement.Group, step))),
    ];
}
