using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using static ShardedKv.Core.Operations.OperationText;

namespace ShardedKv.Node.Door;

/// <summary>What a change of groups, shards or nodes would do, by the rules with which the cluster will judge it.
/// </summary>
/// <param name="Text">Its consequences, or why it would be refused.</param>
internal sealed record ChangePlan(string Text, bool IsRefused)
{
    /// <summary>It stays while the consequences do.</summary>
    public long Revision => Crc32C.Of(Encoding.UTF8.GetBytes(Text));

    public static ChangePlan Of(MetaState state, ClusterStatus status, OperationBody body)
    {
        if (OperationRules.RefusalOnSubmission(state, body) is { } stored)
        {
            return new(RefusalWording.Of(stored, state, body), IsRefused: true);
        }

        var down = status.Nodes.Where(node => !node.Reachable).Select(node => new NodeName(node.Name));
        var submitted = OperationLedger.Submit(state, new(new RequestId(Guid.NewGuid()), body));
        if (body is Drain && DrainRules.TooFewRunning(submitted, down) is { } fault)
        {
            return new(fault, IsRefused: true);
        }

        var waiting = state.Operations.Count(one => one.IsPending);
        var queue = waiting == 0 || body is Cancel or Drain ? "" : $" It waits for {Counted(waiting, "earlier change")}.";
        return new($"This will {OperationText.Of(body)}. {Consequences(state, status, body)}{queue}", IsRefused: false);
    }

    /// <summary>Says when the data has fewer copies after a drain than before.</summary>
    public static IEnumerable<string> FewerCopies(Drain drain, ClusterStatus before)
    {
        var staying = before.Nodes.Where(node => node is { IsReadOnly: false, IsDrained: false, IsDraining: false })
            .Count(node => !drain.Nodes.Contains(new NodeName(node.Name)));
        if (before.Groups.Any(group => group.Group > 0 && group.Replicas.Count(one => !one.IsLeaving) > staying))
        {
            yield return $"Until more nodes join, the data has only {staying} {(staying == 1 ? "copy" : "copies")}."
                + (staying == 2 ? " The cluster stops while either node is down." : "");
        }
    }

    private static string Consequences(MetaState state, ClusterStatus status, OperationBody body)
    {
        const string copying = "Shards stay available while they are copied, which uses disk and network bandwidth.";
        var (shards, groups) = (state.LastConfiguration().Shards, state.Members().Length);
        return body switch
        {
            Move move when shards.First(one => one.Shard == move.Shard).Group is var from => from == move.To
                ? "It is there already, and stays until groups are added or removed."
                : $"It leaves {from}, and stays in {move.To} until groups are added or removed. {copying}",
            Leave leave =>
                $"The other groups take over {Counted(shards.Count(one => leave.Groups.Contains(one.Group)), "shard")}, "
                + $"and need disk space for that. No data is lost. {copying}",
            Join or JoinAuto =>
                $"About {shards.Length * body.GroupsToForm / (groups + body.GroupsToForm)} of the {shards.Length} "
                + $"shards move, and those that were moved by hand may be among them. {copying}",
            Drain drain => string.Join(' ', FewerCopies(drain, status).Append(
                "A drained node gives up its data and leaves the cluster, and can then be stopped. Until then, the drain "
                + "can be cancelled. Afterwards the node can come back only with an empty data directory.")),
            _ => "This ends it. No further node or group is removed, and what has moved does not move back.",
        };
    }
}
