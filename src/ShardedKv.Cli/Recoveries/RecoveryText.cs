using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Recoveries;

/// <summary>A recovery's plan and result, for the person who has to decide.</summary>
internal static class RecoveryText
{
    private const string OfLogins =
        "Changes to users, roles and tokens that no survivor has received are lost, so revoked access can return.";

    public static string Plan(RecoveryPlan plan)
    {
        var text = new StringBuilder()
            .AppendLine($"Cluster {plan.Cluster} has lost a majority.")
            .AppendLine()
            .AppendLine($"Survivors:  {List(plan.Survivors)}")
            .AppendLine($"Lost nodes: {List(plan.LostNodes)}");
        foreach (var groups in plan.RebuiltGroups.GroupBy(group => group.Node))
        {
            var names = List([.. groups.Select(group => group.Group)]);
            text.AppendLine(
                groups.Key is { } node ? $"Rebuilt on {node}: {names}" : $"Dissolved, with no replica left: {names}");
        }

        AppendReadOnlyNodes(text, plan);
        text.AppendLine()
            .AppendLine($"Shards that may lose acknowledged writes: {Ranges(plan.ShardsAtRisk)}")
            .AppendLine($"Of those, shards that lose all their keys: {Ranges(plan.EmptyShards)}");
        if (!plan.IncompleteShards.IsEmpty)
        {
            text.AppendLine($"Shards that were moving, and may lose keys of any age: {Ranges(plan.IncompleteShards)}");
        }

        text.AppendLine(OfLogins);
        if (plan.RaisesLevelTo is { } level)
        {
            text.AppendLine($"The feature level rises to {level}, so no node can go back to a version below that.");
        }

        if (!plan.LostNodes.IsEmpty)
        {
            text.AppendLine()
                .AppendLine($"Wipe the data directories of {List(plan.LostNodes)}, or keep those nodes off for good.")
                .AppendLine("If they come back together, they can serve their own version of the data.");
        }

        return text.ToString();
    }

    public static string Result(RecoveryPlan done)
    {
        var text = new StringBuilder()
            .AppendLine($"Recovered. The cluster serves again on {List(done.Survivors)}.")
            .AppendLine($"Shards that may have lost writes: {Ranges(done.ShardsAtRisk)}")
            .AppendLine("If you use logins, check 'skv auth status', and repeat recent changes to users and tokens.");
        if (!done.EmptyShards.IsEmpty)
        {
            text.AppendLine(
                "To fill the empty shards, use a backup from before the loss. Leave out --at for a single backup:")
                .Append("  skv restore --from BACKUP --at TIME --overwrite --shards ")
                .AppendLine(string.Join(',', done.EmptyShards));
        }

        if (!done.IncompleteShards.IsEmpty)
        {
            text.AppendLine($"Shards that may lack keys of any age: {Ranges(done.IncompleteShards)}")
                .AppendLine("'skv restore --overwrite --shards' fills them from a backup, but replaces newer values.");
        }

        if (Promoted(done) is { IsEmpty: false } promoted)
        {
            text.AppendLine($"Voters from now on: {List(promoted)}")
                .AppendLine("Remove sharded-kv.node.read-only and refuse-writes from their settings.");
        }

        if (!done.LostNodes.IsEmpty)
        {
            var lost = List(done.LostNodes);
            text.AppendLine($"Next, start {lost} with empty data directories, so that they join again.");
            if (!Promoted(done).IsEmpty)
            {
                text.AppendLine($"Their sharded-kv.bootstrap.nodes must name only survivors: {List(done.Survivors)}.")
                    .AppendLine("With the old list, they could create a second cluster.");
            }
        }

        return text.ToString();
    }

    private static void AppendReadOnlyNodes(StringBuilder text, RecoveryPlan plan)
    {
        if (plan.ReadOnlyNodes.IsEmpty)
        {
            return;
        }

        text.AppendLine().AppendLine($"Read-only nodes that become voters: {List(Promoted(plan))}");
        foreach (var node in plan.ReadOnlyNodes)
        {
            var (time, caughtUp) = (Utc(node.LastContact), Utc(node.LastCaughtUp));
            text.AppendLine(time is null
                    ? $"{node.Node} has no record of when it last heard from the lost voters."
                    : $"{node.Node} last heard from the lost voters at {time} UTC, and has nothing newer from them.")
                .AppendLine(caughtUp is null
                    ? $"{node.Node} has no record of when it last had everything that its leaders had reported."
                    : $"{node.Node} last had everything that its leaders had reported at {caughtUp} UTC.")
                .AppendLine($"Log entries that {node.Node} is known to lack: {node.MissingEntries}");
        }

        text.AppendLine("More may be missing. A node cannot count what it has not heard of since its last start.")
            .AppendLine("Its groups lag independently, so a transaction across shards can remain applied in part.");
    }

    private static string? Utc(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);

    private static ImmutableArray<NodeName> Promoted(RecoveryPlan plan) =>
        [.. plan.ReadOnlyNodes.Where(node => node.BecomesVoter).Select(node => node.Node)];

    private static string List<T>(ImmutableArray<T> items) => items.IsEmpty ? "none" : string.Join(", ", items);

    /// <summary>Like <c>s0 to s7, s9</c>.</summary>
    private static string Ranges(ImmutableArray<ShardId> shards) => List(
    [
        .. shards.Index().GroupBy(shard => shard.Item.Value - shard.Index, shard => shard.Item)
            .Select(run => run.Count() > 2 ? $"{run.First()} to {run.Last()}" : string.Join(", ", run)),
    ]);
}
