using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Checks;

/// <summary>A group's log time never falls, else a session that was forgotten is young again; and it never runs ahead of the time that has passed, whatever the
/// machines' clocks say, else sessions end early.</summary>
/// <param name="fastestPerMille">The rate of the fastest clock.</param>
internal sealed class LogTimeCheck(int fastestPerMille)
{
    private readonly Dictionary<ReplicaDisk, LogTime> _last = [];
    private long _leapt;

    /// <summary>So much time has passed for one machine that did not for the others.</summary>
    public void Leapt(long milliseconds) => _leapt += milliseconds;

    /// <param name="logTime">Of the replica's machine, once it applied an entry.</param>
    /// <param name="now">Since the world began, and with it every group.</param>
    public void Applied(ReplicaDisk disk, LogTime logTime, TimeSpan now)
    {
        if (_last.TryGetValue(disk, out var before) && logTime < before)
        {
            throw new PropertyViolation(Property.LogTime, $"the log time of {disk.Replica} of {disk.Group} falls from {before} to {logTime}");
        }

        var most = ((long)now.TotalMilliseconds * fastestPerMille / 1000) + _leapt + 1;
        if (logTime.UnixMilliseconds > most)
        {
            throw new PropertyViolation(
                Property.LogTime, $"the log time of {disk.Replica} of {disk.Group} is {logTime}, and no more than {most}ms have passed");
        }

        _last[disk] = logTime;
    }

    /// <summary>It may apply again what its store has lost.</summary>
    public void FellBack(ReplicaDisk disk) => _last.Remove(disk);
}
