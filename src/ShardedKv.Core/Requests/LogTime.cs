namespace ShardedKv.Core.Requests;

/// <summary>Time as a group's log carries it: from 0 or later on, never falling, and going forward as time passes while the group runs.</summary>
/// <param name="UnixMilliseconds">Milliseconds from a beginning of the group's own. In groups whose first entries come from the first release this was 1970, by their leaders'
/// clocks; nothing may be read from it but how much time lies between two.</param>
internal readonly record struct LogTime(long UnixMilliseconds) : IComparable<LogTime>
{
    public LogTime After(long milliseconds) => new(UnixMilliseconds + milliseconds);

    /// <summary>How much later than another time; zero, if it is not.</summary>
    internal TimeSpan Since(LogTime before) => TimeSpan.FromMilliseconds(Math.Max(0, UnixMilliseconds - before.UnixMilliseconds));

    public static LogTime Max(LogTime left, LogTime right) => left >= right ? left : right;

    public int CompareTo(LogTime other) => UnixMilliseconds.CompareTo(other.UnixMilliseconds);

    public override string ToString() => $"{UnixMilliseconds}ms";

    public static bool operator <(LogTime left, LogTime right) => left.UnixMilliseconds < right.UnixMilliseconds;

    public static bool operator <=(LogTime left, LogTime right) => left.UnixMilliseconds <= right.UnixMilliseconds;

    public static bool operator >(LogTime left, LogTime right) => left.UnixMilliseconds > right.UnixMilliseconds;

    public static bool operator >=(LogTime left, LogTime right) => left.UnixMilliseconds >= right.UnixMilliseconds;
}
