using System.CommandLine;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Node.Door;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv drain</c>: nodes whose replicas and leaderships the others get, and which are then of the cluster no more.</summary>
internal static class DrainVerb
{
    public static Command Create()
    {
        var verb = new ChangeVerb("the nodes hold no more replicas");
        var nodes = new Argument<string[]>("nodes")
        {
            Description = "The nodes to drain, such as n4 n5.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "drain",
            "Move all data off nodes and remove them from the cluster, so that they can be stopped. "
            + "The cluster keeps serving requests. Prints the number of the latest shard map. "
            + "If fewer nodes remain than a group has replicas, it shrinks until more nodes join. "
            + "A read-only node has no data to move, and leaves at once even if it is not running. "
            + "Returns at once for nodes that are already drained." + ChangeVerb.Codes)
        {
            nodes,
        };
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments, new Drain([.. arguments.GetValue(nodes)!.Select(node => new NodeName(node))]), cancellation));
        return command;
    }

    /// <summary>Nothing moves when a read-only node is drained, so this says that the drain is complete. It also
    /// says when the data has fewer copies than before.</summary>
    /// <param name="before">Read before the drain, because a node that is not running is not listed after it.</param>
    public static IEnumerable<string> Notes(Drain drain, ClusterStatus before) => before.Nodes
        .Where(node => node.IsReadOnly && drain.Nodes.Contains(new NodeName(node.Name)))
        .Select(node => $"The read-only node {node.Name} has left the cluster. {(node.Reachable ? "Stop it. " : "")}"
            + "It can join again with an empty data directory.")
        .Concat(ChangePlan.FewerCopies(drain, before));

    /// <summary>A drained node holds no data, but a majority may still need it as a relay.</summary>
    /// <param name="status">Read after the drain.</param>
    /// <returns>Null if no link is broken, or the cluster can lose any node nevertheless.</returns>
    public static string? Warning(Drain drain, ClusterStatus status) =>
        status is { LinkWarnings: [_, ..], RedundancyWarning: { } loss }
            ? $"do not stop {string.Join(", ", drain.Nodes)} until the links that 'skv health' lists are repaired: "
                + loss
            : null;
}
