using ShardedKv.Core.Meta;

namespace ShardedKv.Core.Operations;

/// <summary>Names an operation in a few words, for lists and messages.</summary>
internal static class OperationText
{
    public static string Of(OperationBody body) => body switch
    {
        Join join => "add " + string.Join(" and ", join.Groups.Select(nodes => $"a group on {Listed(nodes)}")),
        JoinAuto join => $"add {Counted(join.Groups, "group")} of {Counted(join.Replicas, "replica")}",
        Leave leave => $"remove {Listed(leave.Groups)}",
        Move move => $"move {Listed((move.Others ?? []).Prepend(move.Shard))} to {move.To}",
        Drain { Retirement: Retirement.HandsOver } drain => $"replace {Listed(drain.Nodes)}, which stops for good",
        Drain { Retirement: Retirement.IsReplaced } drain => $"replace {Listed(drain.Nodes)}, which has left",
        Drain drain => $"drain {Listed(drain.Nodes)}",
        Cancel cancel => $"cancel {cancel.Operation}",
        _ => throw new ArgumentOutOfRangeException(nameof(body), body, "Unknown kind of operation."),
    };

    public static string Counted(int count, string noun) => count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    private static string Listed<T>(IEnumerable<T> items) => string.Join(", ", items);
}
