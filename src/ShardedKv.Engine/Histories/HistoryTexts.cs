using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Health;

namespace ShardedKv.Engine.Histories;

/// <summary>Builds the messages that tell an operator about two conflicting histories. They give the facts and the
/// commands, but never advise which history to keep, because each may have writes that the other lacks.</summary>
internal static class HistoryTexts
{
    private const string Save = "`skv backup --as-is` on each node saves what it has";

    public static string StopReason(HistoryReport own, string directory)
    {
        var finding = OfStop(own);
        return $"{Cause(own)}, so this node has stopped serving. Its data stays in {directory}. "
            + $"{Comparison(own, own.Choice!.Other)}. {finding.Remedy.TrimEnd('.')}";
    }

    public static HealthFinding OfStop(HistoryReport own)
    {
        var other = own.Choice!.Other;
        var isYield = own.Choice.IsAutomatic && own.History.Cluster != other.History.Cluster;
        var cause = isYield ? "This cluster was created by accident beside an older one"
            : own.Choice.IsAutomatic ? "The cluster was recovered without this node"
            : $"An operator has chosen history {other.History.Name()}";
        var recovery = isYield && !other.AwaitedVoters.IsEmpty ? $"{Recovery(other)} " : "";
        return HealthWords.Finding(
            isYield ? "cluster-yielded" : "history-stopped",
            HealthWords.Unavailable,
            $"{cause}, and history {own.History.Name()} has stopped serving. {Comparison(own, other)}",
            $"{recovery}{Save}; after that, a node can join {other.History.Name()} with an empty data directory. "
            + $"To serve this history instead, run {Command(own, own, other)}.");
    }

    /// <param name="founded">The cluster that the voter has founded, or null if it waits to be admitted.</param>
    public static HealthFinding OfLostVoter(HistoryReport own, HistoryReport? founded) => HealthWords.Finding(
        "voter-lost",
        HealthWords.Unavailable,
        founded is null
            ? $"{Awaited(own)} has come back without its data, and the cluster cannot serve without its vote"
            : $"The cluster cannot serve without the vote of {Awaited(own)}. {founded.Node} has started with an empty "
                + "data directory and founded another cluster, which has stopped serving. " + Comparison(own, founded),
        Recovery(own) + (founded is null ? "" : $" On {founded.Node}, `skv backup --as-is` saves what it has written; "
            + "after that, it can join with an empty data directory."));

    /// <summary>What a node waits for that has lost the vote on which its cluster depends.</summary>
    public static string EmptyVoter(NodeName self) =>
        $"an operator, because the cluster needs the vote that {self} had in another data directory. Start it with "
        + "that directory, or else run `skv recover` at a node that has a copy, which may lack the last writes";

    public static HealthFinding OfMeeting(HistoryReport own, HistoryReport other) => HealthWords.Finding(
        "other-history",
        HealthWords.Warning,
        $"{(other.Node.Length > 0 ? other.Node : "a node")} belongs to {Relation(own.History.To(other.History))}"
        + $"{(other.IsStopped ? ", and has stopped serving" : "")}. {Comparison(own, other)}",
        other.IsStopped
            ? $"{Save}; after that, it can join this cluster with an empty data directory. "
                + $"To serve its history instead, run {Command(other, own, other)}."
            : $"If both are meant to run, keep their nodes from finding each other. Otherwise run "
                + $"{Command(own, own, other)} or {Command(other, own, other)}; the other history then stops, and "
                + "keeps its data.");

    public static string Displacement(HistoryReport own, HistoryReport other) =>
        $"this read-only node has found a restored cluster in place of its voters, so its copies are not kept up to "
        + $"date. {Comparison(own, other)}. `skv backup --as-is` saves what this node has; after that, it can join "
        + $"{other.History.Name()} with an empty data directory";

    public static string Unknown(HistoryReport own, string name, IEnumerable<HistoryReport> others) =>
        $"{own.Node} has not met a history named '{name}'. It belongs to {own.History.Name()}"
        + string.Concat(others.Select(other => other.History.Name()).Distinct().Select(one => $", and has met {one}"));

    private static string Awaited(HistoryReport survivor) => string.Join(" and ", survivor.AwaitedVoters);

    private static string Recovery(HistoryReport survivor) =>
        $"{survivor.Node} has a copy of history {survivor.History.Name()}, so keep its data. Start {Awaited(survivor)} "
        + $"with its old data directory, or else run `skv recover --address {AddressOf(survivor)}`, which may lose the "
        + "last writes.";

    private static string Cause(HistoryReport own) => own.Choice! switch
    {
        { IsAutomatic: false } choice => $"an operator has chosen history {choice.Other.History.Name()}",
        { Other.History.Cluster: var other } when other != own.History.Cluster => YieldReason.Of(other),
        _ => "the cluster was recovered without this data directory",
    };

    private static string Relation(HistoryRelation ownToOther) => ownToOther switch
    {
        HistoryRelation.Successor => "the history that a recovery has replaced with this one",
        HistoryRelation.Predecessor => "a history that a recovery has made of this one",
        HistoryRelation.Sibling => "a separate recovery of this cluster",
        HistoryRelation.Copy => "the cluster that this one was restored from",
        HistoryRelation.Source => "a cluster that was restored from this one",
        _ => "another cluster",
    };

    private static string Comparison(HistoryReport own, HistoryReport other)
    {
        var (ours, theirs) = (own.History.Name(), other.History.Name());
        var newer = own.LastWriteAt == 0 || other.LastWriteAt == 0 ? "It is not known which has the newer writes"
            : own.LastWriteAt == other.LastWriteAt ? "Neither has recorded a write since they parted"
            : $"{(own.LastWriteAt > other.LastWriteAt ? ours : theirs)} has the newer writes, but each may have some "
                + "that the other lacks";
        return $"This is history {ours} ({LastWrite(own)}), and the other is {theirs} ({LastWrite(other)}). {newer}";
    }

    private static string LastWrite(HistoryReport report) =>
        report.LastWriteAt <= 0 || report.LastWriteAt > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? "no write recorded"
            : DateTimeOffset.FromUnixTimeMilliseconds(report.LastWriteAt)
                .ToString("'last recorded write' yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Builds the <c>skv keep</c> command. It names a node of each history, because each obeys only its own
    /// operators. The history that is to stop comes first, so that the two never serve at the same time.</summary>
    private static string Command(HistoryReport kept, HistoryReport own, HistoryReport other) =>
        $"`skv keep {kept.History.Name()} --address "
        + $"{AddressOf(ReferenceEquals(kept, own) ? other : own)},{AddressOf(kept)}`";

    /// <summary>Returns the node's HTTP address, or a placeholder if that is missing or has unusual characters. The
    /// address may come from another cluster, and the operator will paste it into a shell.</summary>
    private static string AddressOf(HistoryReport report) => report.HttpAddress.Length > 0
        && report.HttpAddress.All(letter => char.IsAsciiLetterOrDigit(letter) || ".:/-_[]".Contains(letter))
        ? report.HttpAddress
        : $"NODE-OF-{report.History.Name()}";
}
