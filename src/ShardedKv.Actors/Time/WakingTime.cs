using System.Runtime.InteropServices;

namespace ShardedKv.Actors.Time;

/// <summary>Time that goes on while the machine sleeps. .NET's timestamps stand still then on Linux and macOS: a
/// region that woke up would open sessions in the past, which end early, and a leader would think that it still has
/// its lease.</summary>
/// <remarks>A virtual machine that is paused by its host may know of no time at all; what it says then is late, as after a network cut.</remarks>
internal sealed class WakingTime : TimeProvider
{
    /// <summary>CLOCK_MONOTONIC_RAW of macOS, or CLOCK_BOOTTIME of Linux.</summary>
    private static readonly int BootTime = OperatingSystem.IsMacOS() ? 4 : 7;

    private WakingTime()
    {
    }

    /// <summary>The system's own where timestamps count sleep, as on Windows, or where this cannot be asked.
    /// </summary>
    public static TimeProvider Best { get; } =
        (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) && Environment.Is64BitProcess && Read(out _)
            ? new WakingTime()
            : System;

    public override long TimestampFrequency => 1_000_000_000;

    public override long GetTimestamp() =>
        Read(out var now)
            ? (now.Seconds * TimestampFrequency) + now.Nanoseconds
            : throw new InvalidOperationException("the system clock can no longer be read");

    private static bool Read(out TimeSpec now) => ReadClock(BootTime, out now) == 0;

    [DllImport("libc", EntryPoint = "clock_gettime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int ReadClock(int clock, out TimeSpec now);

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct TimeSpec
    {
        public readonly long Seconds;
        public readonly long Nanoseconds;
    }
}
