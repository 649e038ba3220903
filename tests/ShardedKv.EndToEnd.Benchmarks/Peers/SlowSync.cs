using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Runs a program whose every fsync and fdatasync begins 2 ms late. Its other calls are not touched.</summary>
/// <remarks>A seccomp filter stops the calling thread, and tells this process, which lets it go on when the time is up.
/// That treats all stores alike, whereas a preloaded library misses calls, and strace slows down every other call.
/// </remarks>
internal static class SlowSync
{
    public const string Command = "slow-sync";

    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(2);

    // From linux/prctl.h and poll.h.
    private const int SetTimerSlack = 29;
    private const int SetNoNewPrivileges = 38;
    private const short Readable = 1;

    // From linux/seccomp.h.
    private const int SetFilter = 1;
    private const uint Allow = 0x7fff0000;
    private const uint Notify = 0x7fc00000;
    private const uint Receive = 0xc0502100;
    private const uint Send = 0xc0182101;
    private const ulong Continue = 1UL << 32;
    private const int NoticeWords = 10;
    private const int KeepSpeculation = 4;
    private const int NewListener = 8;

    /// <summary>Go interrupts its threads with signals. Without this flag, each would start a delay anew.</summary>
    private const int IgnoreSignals = 32;

    // From linux/bpf_common.h.
    private const ushort LoadWord = 0x20;
    private const ushort JumpIfEqual = 0x15;
    private const ushort Return = 0x06;

    /// <summary>The words that go before a command to slow its syncs down.</summary>
    /// <param name="counters">A new file, for <see cref="Read"/>.</param>
    public static string[] Launcher(string counters) => [Environment.ProcessPath!, Command, counters];

    /// <summary>How many syncs were held back so far, and for how long in all.</summary>
    public static (long Syncs, TimeSpan Held) Read(string counters)
    {
        using var reader = new BinaryReader(File.Open(counters, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return (reader.ReadInt64(), TimeSpan.FromTicks(reader.ReadInt64()));
    }

    /// <summary>Ends this process when the program ends.</summary>
    public static void Run(string counters, string program, string[] arguments)
    {
        using var file = MemoryMappedFile.CreateFromFile(counters, FileMode.CreateNew, null, 2 * sizeof(long));
        using var view = file.CreateViewAccessor();

        // The filter belongs to this thread, and the child inherits it.
        var listener = InstallFilter();
        using var child = new Process { StartInfo = new(program, arguments), EnableRaisingEvents = true };
        child.Exited += (_, _) => Environment.Exit(child.ExitCode);
        child.Start();
        _ = ControlProcess(SetTimerSlack, 1, 0, 0, 0);
        HoldSyncs(listener, view);
    }

    private static int InstallFilter()
    {
        var (seccomp, fsync, fdatasync) = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => (317, 74u, 75u),
            Architecture.Arm64 => (277, 82u, 83u),
            var other => throw new PlatformNotSupportedException($"Syncs cannot be slowed down on {other}."),
        };
        var rules = GC.AllocateArray<ulong>(5, pinned: true);
        rules[0] = Rule(LoadWord, 0);
        rules[1] = Rule(JumpIfEqual, fsync, skip: 2);
        rules[2] = Rule(JumpIfEqual, fdatasync, skip: 1);
        rules[3] = Rule(Return, Allow);
        rules[4] = Rule(Return, Notify);
        nint[] filter = [rules.Length, Marshal.UnsafeAddrOfPinnedArrayElement(rules, 0)];
        var listener = ControlProcess(SetNoNewPrivileges, 1, 0, 0, 0) == 0
            ? (int)SystemCall(seccomp, SetFilter, NewListener | KeepSpeculation | IgnoreSignals, filter)
            : -1;
        GC.KeepAlive(rules);
        return listener >= 0 ? listener : throw new InvalidOperationException(
            $"Syncs cannot be slowed down: {Marshal.GetLastPInvokeErrorMessage()}. This needs Linux 5.19 or later.");

        static ulong Rule(ushort code, uint value, byte skip = 0) => code | ((ulong)skip << 16) | ((ulong)value << 32);
    }

    /// <summary>One thread serves any number of syncs at once. It neither spins nor allocates.</summary>
    private static void HoldSyncs(int listener, MemoryMappedViewAccessor counters)
    {
        // Each of the program's threads is in the queue at most once.
        var held = new Queue<(ulong Id, long Since)>();
        var (notice, answer, timeout) = (new ulong[NoticeWords], new ulong[] { 0, 0, Continue }, new long[2]);

        // A struct pollfd has the descriptor, the wanted events, and then the events that happened.
        short[] poll = [checked((short)listener), 0, Readable, 0];
        var (syncs, total) = (0L, TimeSpan.Zero);
        while (true)
        {
            var waited = held.Count > 0 ? Stopwatch.GetElapsedTime(held.Peek().Since) : TimeSpan.Zero;
            if (waited >= Delay)
            {
                answer[0] = held.Dequeue().Id;
                _ = ControlDevice(listener, Send, answer);
                (syncs, total) = (syncs + 1, total + waited);
                counters.Write(0, syncs);
                counters.Write(sizeof(long), total.Ticks);
                continue;
            }

            timeout[1] = (long)(Delay - waited).TotalNanoseconds;
            Array.Clear(notice);
            if (Poll(poll, 1, held.Count > 0 ? timeout : null, 0) > 0 && ControlDevice(listener, Receive, notice) == 0)
            {
                held.Enqueue((notice[0], Stopwatch.GetTimestamp()));
            }
        }
    }

    [DllImport("libc", EntryPoint = "prctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int ControlProcess(int option, nint second, nint third, nint fourth, nint fifth);

    [DllImport("libc", EntryPoint = "syscall", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint SystemCall(nint number, nint operation, nint flags, nint[] filter);

    [DllImport("libc", EntryPoint = "ioctl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int ControlDevice(int descriptor, nuint request, [In, Out] ulong[] argument);

    [DllImport("libc", EntryPoint = "ppoll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Poll([In, Out] short[] descriptors, nuint count, long[]? timeout, nint signals);
}
