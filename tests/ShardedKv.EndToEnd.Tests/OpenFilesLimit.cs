using System.ComponentModel;
using System.Runtime.InteropServices;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Until it is disposed of, a process that the test has started can open no further file or socket.</summary>
internal sealed class OpenFilesLimit : IDisposable
{
    private const int NumberOfFiles = 7;

    private readonly int _process;
    private readonly ulong[] _before = new ulong[2];

    private OpenFilesLimit(int process)
    {
        _process = process;
        if (prlimit(process, NumberOfFiles, null, _before) != 0
            || prlimit(process, NumberOfFiles, [3, _before[1]], null) != 0)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
    }

    public static OpenFilesLimit Exhaust(TestNode node) => new(node.ProcessId);

    /// <summary>The process may have ended meanwhile.</summary>
    public void Dispose() => _ = prlimit(_process, NumberOfFiles, _before, null);

    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int prlimit(int process, int resource, ulong[]? limit, [Out] ulong[]? before);
}
