using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Hosting;

/// <summary>System calls for processes, pipes and memory that .NET does not offer.</summary>
internal static class Posix
{
    public const int HangUp = 1;
    public const int Interrupt = 2;
    public const int Kill = 9;
    public const int Terminate = 15;

    /// <summary>A process that has ended, or that belongs to another user, is not an error.</summary>
    public static void Signal(int process, int signal) => _ = kill(process, signal);

    /// <summary>Whether a terminal's Ctrl-C for this process reaches the other one, too.</summary>
    public static bool SharesProcessGroup(int process) =>
        !OperatingSystem.IsWindows() && getpgid(process) == getpgid(0);

    /// <summary>Whether the other end of a pipe is closed. Always false on Windows.</summary>
    public static bool IsHungUp(int descriptor)
    {
        const short errorOrHangUp = 0x8 | 0x10;
        var polled = new Polled { Descriptor = descriptor };
        return !OperatingSystem.IsWindows() && poll(ref polled, 1, 0) > 0 && (polled.Seen & errorOrHangUp) != 0;
    }

    /// <summary>On Linux, a descendant whose parent ends becomes a child of this process from now on.</summary>
    public static void AdoptOrphans()
    {
        const int setChildSubreaper = 36;
        _ = OperatingSystem.IsLinux() ? prctl(setChildSubreaper, 1, 0, 0, 0) : 0;
    }

    /// <summary>Removes an adopted child that has ended from the process table.</summary>
    public static void Reap(int process)
    {
        const int noHang = 1;
        _ = waitpid(process, 0, noHang);
    }

    /// <summary>On Linux, programs that this process starts do not inherit the descriptor.</summary>
    public static void CloseOnExec(int descriptor)
    {
        const int setFlags = 2, closeOnExec = 1;
        _ = OperatingSystem.IsLinux() ? fcntl(descriptor, setFlags, closeOnExec) : 0;
    }

    /// <summary>Returns the free pages inside the native heap, which glibc would keep. Other C libraries do not need
    /// this, and do not have it.</summary>
    public static void TrimNativeHeap()
    {
        if (OperatingSystem.IsLinux()
            && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out _))
        {
            _ = malloc_trim(0);
        }
    }

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int malloc_trim(nuint keptBytes);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int kill(int process, int signal);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int getpgid(int process);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int poll(ref Polled descriptors, nuint count, int timeout);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int prctl(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int waitpid(int process, nint status, int options);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int fcntl(int descriptor, int command, int argument);

    /// <summary>pollfd of poll(2).</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Polled
    {
        public int Descriptor;
        public short Wanted;
        public short Seen;
    }
}
