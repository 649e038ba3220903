using ShardedKv.Http.Problems;

namespace ShardedKv.Node.Http.Problems;

/// <summary>Refusals of requests that the node has no room for, or that their clients do not finish.</summary>
internal static class BusyProblems
{
    public static readonly Problem NoMemory = Busy("The node does not have enough free memory for this request");

    /// <summary>The same before the body is read.</summary>
    public static readonly Problem NoMemoryForBody = NoMemory with { Close = true };

    public static readonly Problem TooManyClients =
        Busy("The node has reached its connection limit") with { Close = true };

    public static readonly Problem TooManyWatches =
        Busy("The node has reached its limit of watches") with { Close = true };

    public static readonly Problem BodyStalled = new(
        ProblemTypes.BodyStalled,
        "The request's body arrived too slowly, so nothing was done. Send the request again.")
    { Close = true };

    public static readonly Problem BodyBroken = new(
        ProblemTypes.Malformed,
        "The request's body ended too early or is not framed as HTTP requires, so nothing was done.")
    { Close = true };

    private static Problem Busy(string reason) =>
        new(ProblemTypes.Busy, $"{reason}, so nothing was done. Try again later, or on another node.")
        {
            RetryAfter = TimeSpan.FromSeconds(1),
        };
}
