using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Chooses the commands that set up a new cluster: initialize g0, form the data groups, and publish
/// configuration 1.</summary>
internal static class Founding
{
    /// <summary>Builds the first command of a cluster from its bootstrap record.</summary>
    public static MetaCommand Initialize(PlannerSettings settings)
    {
        var members = settings.Bootstrap.Members;
        var nodes = members.Select(member =>
            new NodeRecord(member.Name, member.Incarnation, member.Address, member.HttpAddress) { Zone = member.Zone });
        var replicas = members.Select(member => new ReplicaPlacement(member.Replica, member.Name, member.Incarnation));
        return new InitializeMeta(
            new RequestId(settings.Bootstrap.Cluster.Value),
            settings.Bootstrap.Cluster,
            settings.Limits,
            settings.ShardCount,
            [.. nodes],
            new Placement(MetaState.MetaGroup, 1, [.. replicas]))
        {
            RestoresOnStart = settings.Bootstrap.RestoresOnStart,

            // A level never falls, so a cluster that restores a backup starts low. The level rises once the restore
            // point's level is known.
            FeatureLevel = settings.Bootstrap.RestoresOnStart ? FeatureLevels.Oldest : FeatureLevels.Known,
        };
    }

    /// <summary>Forms the next data group, or publishes the first configuration once all groups exist.</summary>
    public static MetaCommand Next(MetaState state, PlannerSettings settings)
    {
        var groups = state.DataGroups();
        if (groups.Length < (settings.GroupsAuto ? state.VotingNodes.Count : settings.Groups))
        {
            var loads = new NodeLoads(state, settings, ControllerFacts.None);
            var replicas = Math.Min(settings.ReplicationFactor, state.VotingNodes.Count);
            var nodes = GroupPlanner.NodesOf(loads, replicas)!.Value;
            return new FormGroup(StepId.Of(state, settings, "group", groups.Length), state.Epoch, nodes);
        }

        return new PutConfiguration(
            StepId.Of(state, settings, "configuration", 0),
            new ConfigNumber(0),
            state.Epoch,
            InitialPlan.Spread(state.ShardCount, groups));
    }
}
