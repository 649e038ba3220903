using System.Collections.Immutable;
using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv join</c>: new groups, which get their share of the shards.</summary>
internal static class JoinVerb
{
    private const int ReplicasDefault = 3;

    public static Command Create()
    {
        var verb = new ChangeVerb("all shards have moved to their new groups and are removed from the old ones");
        var nodes = new Option<string[]>("--nodes", "-n")
        {
            Description = "Create a group with a replica on each of these nodes. "
                + "The first node is the preferred leader. Repeat the option for more groups.",
            HelpName = "n1,n2,n3",
        };
        var count = WholeNumber.Option<int>(
            "--count", "Create this many groups, on nodes that the cluster chooses.", min: 1);
        var replicas = WholeNumber.Option<int>(
            "--replicas", $"With --count, the number of replicas per group ({ReplicasDefault} by default).", min: 1);
        var command = new Command(
            "join",
            "Add replica groups and move a share of the shards to them. The cluster keeps serving requests. "
            + "Prints the number of the new shard map." + ChangeVerb.Codes)
        {
            nodes, count, replicas,
        };
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments, Body(arguments.GetValue(nodes) ?? [], arguments.GetValue(count), arguments.GetValue(replicas)), cancellation));
        return command;
    }

    /// <exception cref="UsageException">Neither form, or both.</exception>
    private static OperationBody Body(string[] nodes, int? count, int? replicas) => (nodes.Length, count, replicas) switch
    {
        ( > 0, null, null) => new Join([.. nodes.Select(Nodes)]),
        (0, { } groups, _) => new JoinAuto(groups, replicas ?? ReplicasDefault),
        (0, null, _) => throw new UsageException("Give --nodes n1,n2,n3, or --count."),
        _ => throw new UsageException("Give either --nodes, or --count and --replicas."),
    };

    private static ImmutableArray<NodeName> Nodes(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is { Length: > 0 } names
            ? [.. names.Select(name => new NodeName(name))]
            : throw new UsageException("--nodes takes at least one node.");
}
