using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Terminal;

/// <summary>Asks Windows about the pipe of standard output, because .NET hides failed writes to it.</summary>
internal static class WindowsPipe
{
    /// <summary>False if standard output is not a pipe.</summary>
    public static bool HasNoReader()
    {
        // FILE_PIPE_LOCAL_INFORMATION has ten fields.
        const int standardOutput = -11, localInformation = 24, stateField = 8, closing = 4;
        var fields = new int[10];
        var status = NtQueryInformationFile(
            GetStdHandle(standardOutput), new nint[2], fields, fields.Length * sizeof(int), localInformation);
        return status == 0 && fields[stateField] == closing;
    }

    [DllImport("kernel32"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint GetStdHandle(int which);

    [DllImport("ntdll"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int NtQueryInformationFile(
        nint file, [Out] nint[] status, [Out] int[] information, int bytes, int kind);
}
