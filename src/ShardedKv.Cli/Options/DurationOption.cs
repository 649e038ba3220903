using ShardedKv.Cli.Terminal;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Options;

/// <summary>A positive duration in the form of <see cref="DurationSyntax"/>.</summary>
internal static class DurationOption
{
    private static readonly TimeSpan PatienceMax = TimeSpan.FromDays(1);

    /// <exception cref="UsageException">It is not of that form, is zero, or more than a day.</exception>
    public static TimeSpan Read(string name, string text, ExitCode refusal = ExitCode.Usage) => Read(text, PatienceMax)
        ?? throw new UsageException(
            $"{name} takes a whole number with a unit, such as 500ms, 30s or 5m, not '{text}'.", refusal);

    /// <returns>Null: it is not of that form, is zero, or more than that.</returns>
    public static TimeSpan? Read(string text, TimeSpan max) =>
        DurationSyntax.Read(text) is { } duration && duration > TimeSpan.Zero && duration <= max ? duration : null;
}
