using System.Diagnostics.CodeAnalysis;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>Ends the judging at the first broken rule. <see cref="Judge"/> turns it into a verdict.</summary>
internal sealed class ViolationException(string rule, params IEnumerable<Exchange> witnesses)
    : Exception(string.Join("\n  ", witnesses.Select(witness => witness.ToString()).Prepend(rule)))
{
    public static void Unless([DoesNotReturnIf(false)] bool holds, string rule, params ReadOnlySpan<Exchange> witnesses)
    {
        if (!holds)
        {
            throw new ViolationException(rule, witnesses.ToArray());
        }
    }
}
