namespace ShardedKv.Client.Http;

/// <summary>What one attempt says of the next. Closed.</summary>
internal abstract record Verdict<T>
{
    private Verdict(string said) => Said = said;

    /// <summary>Why it is not settled, in a line for people; empty when it is.</summary>
    public string Said { get; }

    internal sealed record Settled(T Value) : Verdict<T>("");

    /// <summary>Another node may know better; after a pause once all were asked.</summary>
    internal sealed record Elsewhere(string Reason) : Verdict<T>(Reason);

    /// <summary>Ask that node next, without a pause.</summary>
    internal sealed record There(Uri Node, string Reason) : Verdict<T>(Reason);

    /// <summary>Ask the same node again after the pause.</summary>
    internal sealed record Again(string Reason, TimeSpan Pause = default) : Verdict<T>(Reason);
}

/// <param name="Left">Of the caller's time.</param>
/// <param name="IsLast">Every node that was given has been asked, this one included.</param>
internal sealed record Attempt(Uri Node, TimeSpan Left, bool IsLast)
{
    /// <summary>The nodes whose turn is still to come. <see cref="Node"/> may be among them.</summary>
    public IReadOnlyList<Uri> Unasked { get; init; } = [];
}
