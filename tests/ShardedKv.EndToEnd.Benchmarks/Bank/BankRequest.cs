using System.Net;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <param name="What">For the sentence that says that it waited for too long.</param>
/// <param name="Target">Without a query.</param>
internal sealed record BankRequest(string What, HttpMethod Method, string Target, string? Body = null)
{
    /// <summary>For a transaction, and for a read of an account.</summary>
    public static readonly TimeSpan UsualWaitMax = TimeSpan.FromSeconds(5);

    /// <summary>A longer wait is a property that did not hold.</summary>
    public TimeSpan WaitMax { get; init; } = UsualWaitMax;

    /// <summary>Of one node, which then says what is known.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Of the first node that is asked, if it gets less time.</summary>
    public TimeSpan? FirstDeadline { get; init; }

    /// <summary>After it another node is asked as well: one that stands still takes connections and never answers.</summary>
    public TimeSpan Silence { get; init; } = TimeSpan.FromSeconds(1);

    public (string Name, string Value)[] Headers { get; init; } = [];

    /// <summary>Otherwise it is sent again.</summary>
    public Func<BankAnswer, bool> IsOver { get; init; } = answer => IsFinal(answer.Status);

    /// <summary>Asking again would not help.</summary>
    public static bool IsFinal(HttpStatusCode status) => status is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout);
}

internal sealed record BankAnswer(HttpStatusCode Status, string Text)
{
    public override string ToString() => $"{(int)Status} {Text.ReplaceLineEndings(" ")}";
}
