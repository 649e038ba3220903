using System.Globalization;
using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Health;

namespace ShardedKv.Cli.Inspection;

/// <summary>The status report as tables for people.</summary>
internal static class StatusTable
{
    /// <param name="running">As in <see cref="Outage.Of"/>.</param>
    public static string Of(ClusterStatus status, IReadOnlyList<string>? running = null)
    {
        var text = new StringBuilder();
        text.AppendLine($"cluster {status.Cluster?.ToString() ?? "not formed yet"}, configuration {status.ConfigurationNumber}{Underway(status)}");
        var outage = Outage.Of(status, running).Select(finding => $"{finding}");
        foreach (var line in outage.Concat(Pending(status)).Concat(Links(status)))
        {
            text.AppendLine(line);
        }

        text.AppendLine().Append(Nodes(status, running));
        text.AppendLine().Append(Groups(status));

        // Shards without a leader are told by their groups.
        var unsettled = status.Shards.Where(shard => shard.State is not ("Serving" or "Leaderless") || shard.Copy is not null).ToArray();
        text.AppendLine().AppendLine($"{status.Shards.Length} shards, {status.Shards.Count(shard => shard.State == "Serving" && Serving.IsServed(status, shard))} serving");
        foreach (var group in status.Groups.Where(group => group.LeaderNode is null))
        {
            var shards = status.Shards.Count(shard => shard.Group == group.Group);
            text.AppendLine(group.Group == 0
                ? "  g0 has no leader: groups, shards and nodes cannot be changed"
                : $"  g{group.Group} has no leader: its {shards} {(shards == 1 ? "shard is" : "shards are")} not served");
        }

        var fullDisks = HealthEvaluator.FullDisks(status).Select(finding => $"{finding}");
        foreach (var line in fullDisks.Concat(Serving.Frozen(status)))
        {
            text.AppendLine($"  {line}");
        }

        foreach (var shard in unsettled)
        {
            text.AppendLine($"  s{shard.Shard} [{shard.First}, {shard.End}) g{shard.Group}: {shard.State}{(Copy(shard) is { Length: > 0 } copy ? ", " + copy : "")}");
        }

        foreach (var group in status.Groups.Where(group => !group.Frozen.IsEmpty))
        {
            text.AppendLine($"  given away by g{group.Group} and not collected yet: {string.Join(", ", group.Frozen.Select(shard => $"s{shard}"))}");
        }

        return text.ToString();
    }

    /// <summary>A line for each pending operation.</summary>
    public static IEnumerable<string> Pending(ClusterStatus status) => (status.Operations ?? []).Select(operation =>
        MessageText.Cell($"pending: {operation.Description}; waiting for {operation.WaitingFor}"));

    /// <summary>A line for each broken link between running nodes.</summary>
    public static IEnumerable<string> Links(ClusterStatus status) =>
        (status.LinkWarnings ?? []).Select(link => MessageText.Cell($"warning: {link}"));

    public static string Nodes(ClusterStatus status, IReadOnlyList<string>? running = null)
    {
        var width = status.Nodes.Select(node => (node.HttpAddress?.Length ?? 0) + 1).Append(24).Max();
        var text = new StringBuilder().AppendLine($"{"NODE",-12}{"HTTP".PadRight(width)}{"REMOTING",-24}REACHABLE");
        foreach (var node in status.Nodes)
        {
            var http = (node.HttpAddress ?? "-").PadRight(width);
            text.AppendLine($"{node.Name,-12}{http}{node.RemotingAddress ?? "-",-24}"
                + $"{(node.Reachable ? "yes" : "no")}{(node.IsStopping ? ", stopping" : "")}{Going(node)}"
                + (node.IsReadOnly ? ", read-only" : "")
                + (node.IsReadOnly && HealthWords.Lag(node) is { } lag ? $", {lag}" : "")
                + (!node.Reachable && running?.Contains(node.Name) == true
                    ? $", running but {Outage.NotReachable(status)}"
                    : "")
                + (node.IsDiskFull ? ", disk full" : "")
                + $"{(node.Fault is { } fault ? $", {fault}" : "")}{(node.Detour is { } detour ? $", {detour}" : "")}{(node.Self ? ", answered this" : "")}");
        }

        return text.ToString();
    }

    /// <summary>What each node runs, and how it is doing.</summary>
    public static string Vitals(ClusterStatus status) => TextTable.Of(
        ["NODE", "VERSION", "UPTIME", "DISK FREE", "MEMORY", "LAG (ENTRIES)", "REQUESTS/S"],
        status.Nodes.Select(node => new[]
        {
            node.Name,
            MessageText.Cell(node.Version ?? "?"),
            Cells.Time(node.UptimeMs),
            node.DiskBytes is null ? "?" : $"{Cells.Size(node.DiskFreeBytes)} of {Cells.Size(node.DiskBytes)}",
            Cells.Size(node.MemoryBytes),
            Cells.Number(node.LagEntries),
            Cells.Number(node.Load?.RequestsPerSecond ?? (node.Reachable ? 0 : null)),
        }));

    public static string Groups(ClusterStatus status)
    {
        var text = new StringBuilder()
            .AppendLine($"{"GROUP",-8}{"LEADER",-12}{"TERM",-8}{"COMMIT",-12}{"APPLIED",-12}{"CONFIG",-8}{"SHARDS",-8}REPLICAS (applied)");
        foreach (var group in status.Groups)
        {
            var shards = status.Shards.Count(shard => shard.Group == group.Group);
            var replicas = string.Join(", ", group.Replicas.Select(Replica)
                .Concat(Learners(group.Standbys, "standby")).Concat(Learners(group.ReadOnlyReplicas, "read-only")));
            var number = group.Group == 0 ? "-" : group.Configuration?.ToString(CultureInfo.InvariantCulture) ?? "?";
            text.AppendLine($"{"g" + group.Group,-8}{group.LeaderNode ?? "none",-12}{group.Term,-8}{group.Commit,-12}{group.Applied,-12}"
                + $"{number,-8}{shards,-8}{replicas}{(group.IsLeaving ? ", leaving" : "")}");
        }

        return text.ToString();
    }

    public static string Shards(ClusterStatus status) => Shards(status, isWide: false);

    public static string Shards(ClusterStatus status, bool isWide)
    {
        var rates = isWide ? $"{"REQUESTS/S",-12}" : "";
        var text = new StringBuilder()
            .AppendLine($"{"SHARD",-8}{"RANGE",-24}{"GROUP",-8}{"STATE",-10}{"SIZE",-12}{"KEYS",-12}{rates}COPY");
        foreach (var shard in status.Shards)
        {
            var range = $"[{shard.First}, {shard.End})";
            var frozen = status.Groups.Where(group => group.Frozen.Contains(shard.Shard)).Select(group => $"not collected at g{group.Group}");
            var copy = string.Join("; ", frozen.Prepend(Copy(shard)).Where(word => word.Length > 0));
            var keys = shard.Keys?.ToString(CultureInfo.InvariantCulture) ?? "?";
            var rate = isWide ? $"{Cells.Number(shard.Load?.RequestsPerSecond ?? 0),-12}" : "";
            var place = $"{"s" + shard.Shard,-8}{range,-24}{"g" + shard.Group,-8}{shard.State + " ",-10}";
            text.AppendLine($"{place}{Cells.Size(shard.Bytes),-12}{keys,-12}{rate}{copy}".TrimEnd());
        }

        return text.ToString();
    }

    private static string Going(NodeRow node) => node.IsDrained ? ", drained: stop it"
        : node.IsDraining ? $", {(node.IsBeingReplaced ? "being replaced" : "draining")}: {Replicas(node)} left"
        : node.Reachable || node.IsReadOnly || node.Replicas == 0 ? ""
        : $", {Replicas(node)} away with it";

    private static string Replicas(NodeRow node) => node.Replicas == 1 ? "1 replica" : $"{node.Replicas} replicas";

    private static string Underway(ClusterStatus status) =>
        (status.PlannedNumber is { } planned ? $", {planned} is planned" : "")
        + (status.PendingOperations > 0 ? $", {status.PendingOperations} {(status.PendingOperations == 1 ? "operation" : "operations")} pending" : "");

    private static string Copy(ShardRow shard) => shard.Copy is not { } copy
        ? ""
        : $"{copy.Rows} rows, {copy.Bytes} bytes copied from g{copy.From} to g{copy.To}{(copy.IsAnnounced ? $" ahead of configuration {copy.Number}" : "")}"
            + (copy.IsClose ? ", close" : copy.Progress is { } progress ? $" ({MessageText.Cell(progress)})" : "");

    private static IEnumerable<string> Learners(IEnumerable<ReplicaRow> rows, string kind) => rows.Select(row =>
        Replica(row with { Role = row.Role == kind ? kind : $"{kind} {row.Role ?? "no answer"}" }));

    private static string Replica(ReplicaRow row) =>
        $"{row.Node} {row.Role ?? "no answer"}{(row.Applied is { } applied ? $" ({applied})" : "")}"
        + (row.Role == "learner" && row.Behind is { } behind ? $" {behind} behind" : "")
        + (row.Progress is { } progress ? $" (fetched {MessageText.Cell(progress)})" : "")
        + (row.IsLeaving ? " leaving" : "");
}
