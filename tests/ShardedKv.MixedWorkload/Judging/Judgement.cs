using ShardedKv.Linearizability.Checking;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>The verdict on one round.</summary>
/// <param name="Verdict">Unknown means that the round was stuck or the search gave up; a test must fail on it.</param>
/// <param name="Explanation">The broken rule and the exchanges that show it. Empty when the verdict is Ok.</param>
public sealed record Judgement(Verdict Verdict, string Explanation, IReadOnlyList<Exchange> History)
{
    /// <summary>The explanation, followed by the whole history in the order of sending.</summary>
    public string Report() =>
        $"{Verdict}: {Explanation}\n\n{string.Join('\n', History.OrderBy(exchange => exchange.Sent))}";
}
