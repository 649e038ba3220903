using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv leave</c>: groups whose shards the others get, and which are then dissolved.</summary>
internal static class LeaveVerb
{
    public static Command Create()
    {
        var verb = new ChangeVerb("all shards have moved to their new groups and these groups are removed");
        var groups = new Argument<string[]>("groups")
        {
            Description = "The groups to remove, such as g1 g2.",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command(
            "leave",
            "Remove replica groups and move their shards to the remaining groups. The cluster keeps serving requests. "
            + "Prints the number of the new shard map." + ChangeVerb.Codes)
        {
            groups,
        };
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments, new Leave([.. arguments.GetValue(groups)!.Select(text => new GroupId(NumberedName.Read('g', text)))]), cancellation));
        return command;
    }
}
