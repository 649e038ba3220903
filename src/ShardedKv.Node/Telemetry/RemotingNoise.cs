using System.Text.RegularExpressions;
using Akka.Event;

namespace ShardedKv.Node.Telemetry;

/// <summary>
/// Thins out what Akka.Remote logs every few seconds while it cannot connect to a node. Those lines would bury the one
/// that says which node is down. The first warning about an address is kept, and the first with each new cause.
/// </summary>
/// <remarks>Akka.Remote gives a logger only the text of these events, so they are recognized by it.</remarks>
internal sealed partial class RemotingNoise(TimeProvider time)
{
    /// <summary>After so long, a warning about the same address is kept again.</summary>
    public static readonly TimeSpan RepeatAfter = TimeSpan.FromMinutes(10);

    private const int SubjectsMax = 1024;

    private readonly Dictionary<string, long> _loggedAt = new(StringComparer.Ordinal);

    public bool Keeps(LogEvent entry)
    {
        var text = entry.Message?.ToString() ?? "";
        if (entry.LogLevel() == LogLevel.DebugLevel || !Repeated().IsMatch(text))
        {
            return true;
        }

        if (entry.LogLevel() == LogLevel.InfoLevel)
        {
            return false;
        }

        // Numbers, such as the local port, differ between attempts that fail for the same cause.
        var address = RemoteAddressIn(text);
        var hasNewCause = text.StartsWith("AssociationError ", StringComparison.Ordinal)
            && IsDue(address + string.Concat(text.TakeWhile(sign => sign != '\n').Where(char.IsLetter)));
        return IsDue(address) || hasNewCause;
    }

    /// <summary>A line that names both ends has the remote one after an arrow.</summary>
    private static string RemoteAddressIn(string text) =>
        Address().Match(text, Math.Max(0, text.IndexOf("] -> ", StringComparison.Ordinal))).Value;

    private bool IsDue(string subject)
    {
        if (_loggedAt.TryGetValue(subject, out var last) && time.GetElapsedTime(last) < RepeatAfter)
        {
            return false;
        }

        if (_loggedAt.Count >= SubjectsMax)
        {
            _loggedAt.Clear();
        }

        _loggedAt[subject] = time.GetTimestamp();
        return true;
    }

    [GeneratedRegex(
        "^(AssociationError |Association with remote system |Tried to associate with unreachable remote address "
        + "|Removing receive buffers )")]
    private static partial Regex Repeated();

    [GeneratedRegex(@"@[\w.-]+:\d+|@\[[\w:.%]+\]:\d+")]
    private static partial Regex Address();
}
