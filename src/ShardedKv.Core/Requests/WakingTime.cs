using System.Runtime.InteropServices;

namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It is the clock that shells hand to the pure code.
/// <summary>The clock of all leases, locks and sessions. It goes on while the machine sleeps, unlike .NET's timestamps
/// on Linux and macOS, by which a holder that wakes up would think that it still has its lease.</summary>
/// <remarks>Its timers do stand still during a sleep, so a holder has to read it every <see cref="LookMax"/>. A virtual
/// machine that its host pauses may notice no time at all.</remarks>
internal sealed class WakingTime : TimeProvider
{
    /// <summary>The longest wait of a holder before it reads the clock again.</summary>
    public static readonly TimeSpan LookMax = TimeSpan.FromMilliseconds(250);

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
#pragma warning restore RS0030
