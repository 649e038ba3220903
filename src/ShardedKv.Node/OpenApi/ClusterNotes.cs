using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.OpenApi;

/// <summary>Describes the members of configurations and of cluster changes.</summary>
internal static class ClusterNotes
{
    public static readonly TypeNotes[] All =
    [
        new(typeof(ConfigurationDocument), "Configuration", "The cluster-wide configuration.")
        {
            [nameof(ConfigurationDocument.Cluster)] = new("The cluster's id."),
            [nameof(ConfigurationDocument.Number)] = new("The configuration's number."),
            [nameof(ConfigurationDocument.FeatureLevel)] = new(
                "The feature level, which determines the requests and formats that all nodes support."),
            [nameof(ConfigurationDocument.Limits)] = new("The cluster's limits."),
            [nameof(ConfigurationDocument.Shards)] = new("The shards with their groups."),
            [nameof(ConfigurationDocument.HeldFor)] = new(
                "Only while a restore holds the cluster: the backup's id, or nothing before the first row is written."),
            [nameof(ConfigurationDocument.RequiresLogin)] = new("Only present if the cluster requires a login."),
        },
        new(typeof(LimitsDocument), "Limits", "The limits that the cluster was created with.")
        {
            [nameof(LimitsDocument.KeyBytesMax)] = new("The maximum size of a key in bytes."),
            [nameof(LimitsDocument.ValueBytesMax)] = new(
                "The maximum size in bytes of a value that is not stored in parts."),
            [nameof(LimitsDocument.SessionLifetimeMs)] = new("How long a session lasts, in milliseconds."),
            [nameof(LimitsDocument.SessionRepliesMax)] = new(
                "The maximum number of replies that are kept for a session."),
            [nameof(LimitsDocument.SessionsMax)] = new("The maximum number of sessions that a shard keeps."),
            [nameof(LimitsDocument.Hashing)] = new(
                "Present if the text in a key's braces determines its shard. Absent if the whole key does.")
            {
                Words = ["Tag"],
            },
        },
        new(typeof(ShardDocument), "Shard", "A shard's range of routing keys, and its group.")
        {
            [nameof(ShardDocument.Shard)] = new("The shard's number."),
            [nameof(ShardDocument.First)] = new("Its first routing key."),
            [nameof(ShardDocument.End)] = new("The end of its range of routing keys, exclusive."),
            [nameof(ShardDocument.Group)] = new("Its group."),
        },
        new(typeof(QueryDocument), "ShardMap", "One numbered configuration.")
        {
            [nameof(QueryDocument.Number)] = new("The configuration's number."),
            [nameof(QueryDocument.Epoch)] = new("The epoch of the controller that published the map."),
            [nameof(QueryDocument.Shards)] = new("The shards with their groups."),
            [nameof(QueryDocument.Groups)] = new("The groups that have a shard in it."),
        },
        new(typeof(GroupDocument), "Group", "A group and its nodes.")
        {
            [nameof(GroupDocument.Group)] = new("The group's number."),
            [nameof(GroupDocument.Nodes)] = new(
                "The nodes that currently host the group's replicas, with the preferred leader first. Empty if the "
                + "group was removed."),
        },
        new(typeof(OperationDocument), "ControllerOperation", "A change to groups, shards or nodes, and its progress.")
        {
            [nameof(OperationDocument.Operation)] = new("The change's id.") { Form = nameof(ValueForms.OperationId) },
            [nameof(OperationDocument.Kind)] = new(
                "The kind of change. Absent in the response to the request that submitted it.")
            {
                Words = ["join", "leave", "move", "drain", "cancel"],
            },
            [nameof(OperationDocument.State)] = new(
                "The state of the change. Absent in a 200 response to the request that submitted it, which means that "
                + "it is done.")
            {
                Words = ["pending", "done", "refused"],
            },
            [nameof(OperationDocument.Number)] = new(
                "The number of the resulting configuration. Present when the change is done."),
            [nameof(OperationDocument.Reason)] = new(
                "Why the change was refused. Otherwise it is present if the cluster has begun the change by itself, "
                + "and says why: for a move by the balancer, and for the drain of a node that has left."),
            [nameof(OperationDocument.Cancelled)] = new("True if it counts as refused because it was cancelled."),
            [nameof(OperationDocument.Warning)] = new(
                "What a change that is done could not achieve, in words for people. Usually absent."),
            [nameof(OperationDocument.WaitingFor)] = new(
                "What a pending change waits for, in words for people. Absent if the nodes did not report in time."),
            [nameof(OperationDocument.Asked)] = new("The body of the request. Absent in the response to that request."),
        },
        new(typeof(OperationsDocument), "ControllerOperations", "A list of cluster changes.")
        {
            [nameof(OperationsDocument.Operations)] = new("The pending changes and the most recently finished ones."),
        },
    ];
}
