using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Hosting;

/// <summary>A job object of Windows that contains this process and all that it starts. The system ends them all when
/// this process ends, even if it is killed.</summary>
internal sealed class WindowsJob
{
    private const int ExtendedLimits = 9, KillsOnClose = 0x2000;
    private const nint ThisProcess = -1;

    /// <summary>It stays open for as long as this process lives.</summary>
    private readonly nint _handle = CreateJobObjectW(0, 0);

    /// <returns>Null on other systems, and if a sandbox forbids it.</returns>
    public static WindowsJob? TryEnter() => OperatingSystem.IsWindows()
        && new WindowsJob() is var job && job.Set(KillsOnClose) && AssignProcessToJobObject(job._handle, ThisProcess)
            ? job
            : null;

    /// <summary>Lets the other processes outlive this one.</summary>
    public void Release() => Set(flags: 0);

    private bool Set(int flags)
    {
        // JOBOBJECT_EXTENDED_LIMIT_INFORMATION, whose flags follow two time limits.
        var limits = new long[Environment.Is64BitProcess ? 18 : 14];
        limits[2] = flags;
        return SetInformationJobObject(_handle, ExtendedLimits, limits, limits.Length * sizeof(long));
    }

    [DllImport("kernel32"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint CreateJobObjectW(nint security, nint name);

    [DllImport("kernel32"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool SetInformationJobObject(nint job, int kind, long[] information, int bytes);

    [DllImport("kernel32"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool AssignProcessToJobObject(nint job, nint process);
}
