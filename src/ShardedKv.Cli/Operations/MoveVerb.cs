using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv move</c>: one shard to another group.</summary>
internal static class MoveVerb
{
    public static Command Create()
    {
        var verb = new ChangeVerb("the shard has moved to its new group and is removed from the old one");
        var shard = new Argument<string>("shard") { Description = "The shard, such as s7." };
        var group = new Argument<string>("group") { Description = "The destination group, such as g2." };
        var command = new Command(
            "move",
            "Move a shard to another group. It stays there until the next join or leave. "
            + "The cluster keeps serving requests. Prints the number of the new shard map." + ChangeVerb.Codes)
        {
            shard, group,
        };
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments,
            new Move(
                new ShardId(NumberedName.Read('s', arguments.GetValue(shard)!)), new GroupId(NumberedName.Read('g', arguments.GetValue(group)!))),
            cancellation));
        return command;
    }
}
