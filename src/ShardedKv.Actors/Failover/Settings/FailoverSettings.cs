using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Failover;

namespace ShardedKv.Actors.Failover;

/// <summary>The section <c>sharded-kv.failover</c>.</summary>
internal sealed record FailoverSettings(TimeSpan Timeout, TimeSpan UnreachableAfter)
{
    /// <returns>Null if failover is off.</returns>
    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static FailoverSettings? Read(SettingsReader read)
    {
        var settings = new FailoverSettings(
            read.Duration("failover.timeout"), read.Duration("failover.unreachable-after"));
        if (settings.Timeout.TotalMilliseconds is < FailoverTimes.TimeoutMin or > FailoverTimes.TimeoutMax)
        {
            throw new SettingsException(
                read.Path("failover.timeout"),
                $"must be {FailoverTimes.TimeoutMin / 1000} to {FailoverTimes.TimeoutMax / 1000} seconds, "
                + $"but is {settings.Timeout}");
        }

        return read.Switch("failover.enabled") ? settings : null;
    }
}
