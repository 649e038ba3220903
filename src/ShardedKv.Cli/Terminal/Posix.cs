using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Terminal;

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

    /// <summary>Whether standard input, output or error is this process's controlling terminal.</summary>
    public static bool HasTerminal() => tcgetpgrp(0) >= 0 || tcgetpgrp(1) >= 0 || tcgetpgrp(2) >= 0;

    /// <summary>Lets a signal be handled that the parent has set to be ignored, as nohup does with SIGHUP. .NET
    /// installs no handler for such a signal.</summary>
    /// <returns>Whether it was ignored.</returns>
    public static bool StopIgnoring(int number)
    {
        const nint byDefault = 0, ignored = 1;
        var isIgnored = sigaction(number, 0, out var action) == 0 && action.Handler == ignored;
        _ = isIgnored ? signal(number, byDefault) : 0;
        return isIgnored;
    }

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

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int tcgetpgrp(int descriptor);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int sigaction(int number, nint action, out SignalAction earlier);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint signal(int number, nint handler);

    /// <summary>The first field of struct sigaction, with room for the rest.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 256)]
    private struct SignalAction
    {
        public nint Handler;
    }

    /// <summary>pollfd of poll(2).</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Polled
    {
        public int Descriptor;
        public short Wanted;
        public short Seen;
    }
}
