using System.Text;
using ShardedKv.Http.Routes;

namespace ShardedKv.Node.Http.Targets;

/// <summary>A duration in a query or a header, in the form of <see cref="DurationSyntax"/>.</summary>
internal static class DurationText
{
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromSeconds(60);

    /// <returns>Null if it is not a duration.</returns>
    public static TimeSpan? Read(ReadOnlySpan<byte> value) => value switch
    {
        [(byte)'-', .. var rest] => -Unsigned(rest),
        [(byte)'+', .. var rest] => Unsigned(rest),
        _ => Unsigned(value),
    };

    /// <summary>From 1ms to 60s: how long a request may be waited for.</summary>
    public static bool IsTimeout(TimeSpan? timeout) => timeout > TimeSpan.Zero && timeout <= TimeoutMax;

    private static TimeSpan? Unsigned(ReadOnlySpan<byte> value) => DurationSyntax.Read(Encoding.UTF8.GetString(value));
}
