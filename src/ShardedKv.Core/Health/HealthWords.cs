using ShardedKv.Actors.Status;
using static System.FormattableString;

namespace ShardedKv.Core.Health;

/// <summary>The verdicts and severities, and the phrases that several findings share.</summary>
internal static class HealthWords
{
    public const string Healthy = "healthy";
    public const string Degraded = "degraded";
    public const string Unavailable = "unavailable";
    public const string Warning = "warning";
    public const string Note = "note";

    public static HealthFinding Finding(string code, string severity, string text, string remedy) =>
        new() { Code = code, Severity = severity, Text = text, Remedy = remedy };

    public static string Names(IEnumerable<NodeRow> nodes) => string.Join(", ", nodes.Select(node => node.Name));

    public static string Names(IEnumerable<GroupRow> groups) =>
        string.Join(", ", groups.Select(group => $"g{group.Group}"));

    /// <summary>In its two largest units, such as 1h30m.</summary>
    public static string Time(long milliseconds) => (milliseconds / 1000) switch
    {
        0 => Invariant($"{milliseconds}ms"),
        < 60 and var seconds => Invariant($"{seconds}s"),
        < 3600 and var seconds => Invariant($"{seconds / 60}m{seconds % 60}s"),
        < 86_400 and var seconds => Invariant($"{seconds / 3600}h{seconds / 60 % 60}m"),
        var seconds => Invariant($"{seconds / 86_400}d{seconds / 3600 % 24}h"),
    };

    /// <summary>Such as "12 entries (3s) behind"; null if the lag is unknown.</summary>
    public static string? Lag(NodeRow node) => node.LagEntries is not { } entries ? null
        : $"{entries} {(entries == 1 ? "entry" : "entries")}"
            + $"{(node.LagMs is > 0 and var time ? $" ({Time(time)})" : "")} behind";
}
