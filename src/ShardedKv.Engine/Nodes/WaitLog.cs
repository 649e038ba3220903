namespace ShardedKv.Engine.Nodes;

/// <summary>Decides what a node logs until it is first ready. All times count from the node's start.</summary>
internal sealed class WaitLog
{
    /// <summary>
    /// The delay before the first warning, which an ordinary start does not reach. It is also the shortest time between
    /// two warnings.
    /// </summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    /// <summary>The same reason is repeated when the wait has doubled, but within these bounds.</summary>
    private static readonly TimeSpan RepeatMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RepeatMax = TimeSpan.FromHours(1);

    private string? loggedReason;
    private TimeSpan loggedAt;

    /// <param name="servesRequests">True if the node already serves requests, and only its health check still
    /// fails.</param>
    /// <returns>Null if there is nothing to log now.</returns>
    public ClusterChanges.Line? Waits(string reason, bool servesRequests, TimeSpan waited)
    {
        var pause = reason == loggedReason
            ? TimeSpan.FromTicks(Math.Clamp(loggedAt.Ticks, RepeatMin.Ticks, RepeatMax.Ticks))
            : Quiet;
        if (waited - loggedAt < pause)
        {
            return null;
        }

        (loggedReason, loggedAt) = (reason, waited);
        var serves = servesRequests ? "serves requests, but " : "";
        return new($"This node {serves}is not ready after {(long)waited.TotalSeconds} s: {reason}", IsWarning: true);
    }

    /// <returns>Null if the wait was too short to be logged.</returns>
    public ClusterChanges.Line? IsReady(TimeSpan waited) =>
        loggedReason is null ? null : new($"This node is ready after {(long)waited.TotalSeconds} s", IsWarning: false);
}
