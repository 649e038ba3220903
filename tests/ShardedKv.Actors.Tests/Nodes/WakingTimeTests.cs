using System.Globalization;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

public class WakingTimeTests
{
    /// <summary>Linux says in /proc/uptime how long the machine has been up, sleep included.</summary>
    [SkippableFact]
    public void On_Linux_it_is_the_time_since_the_machine_started_with_its_sleep()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux has /proc/uptime");
        var before = WakingTime.Best.GetTimestamp();
        var up = double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);
        var after = WakingTime.Best.GetTimestamp();

        // It is cut to hundredths.
        Assert.InRange(up, (before / 1e9) - 0.01, after / 1e9);
    }
}
