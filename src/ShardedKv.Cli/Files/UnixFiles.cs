using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ShardedKv.Cli.Files;

/// <summary>What .NET does not offer: a file's type, its owner, and the real path of a directory.</summary>
[UnsupportedOSPlatform("windows")]
internal static class UnixFiles
{
    private const int PathBytesMax = 4096;

    /// <summary>Follows symbolic links.</summary>
    /// <returns>Null if there is no such file, or it cannot be reached.</returns>
    public static Status? StatusOf(string path) => Stat(Terminated(path), out var status) == 0 ? status : null;

    /// <summary>The absolute path without symbolic links.</summary>
    /// <exception cref="IOException">The directory does not exist, or cannot be reached.</exception>
    public static string RealPath(string directory)
    {
        var real = new byte[PathBytesMax];
        return realpath(Terminated(directory), real) == 0
            ? throw new IOException(Marshal.GetLastPInvokeErrorMessage())
            : Encoding.UTF8.GetString(real, 0, Array.IndexOf(real, (byte)0));
    }

    /// <summary>Gives a file the owner, group and mode of another one. Only root can give a file away. If the owner or
    /// the group cannot be kept, the new one does not get the special rights of the old one.</summary>
    public static void CopyAccess(Status from, SafeFileHandle to)
    {
        const uint unchanged = uint.MaxValue;
        const UnixFileMode groupRights =
            UnixFileMode.SetGroup | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
        var descriptor = (int)to.DangerousGetHandle();
        var mode = (UnixFileMode)(from.Mode & 0xFFF);
        if (fchown(descriptor, unchanged, from.Group) != 0)
        {
            var othersRightsForGroup = (UnixFileMode)((from.Mode & 0b111) << 3);
            mode &= ~groupRights | othersRightsForGroup;
        }

        if (fchown(descriptor, from.Owner, unchanged) != 0)
        {
            mode &= ~UnixFileMode.SetUser;
        }

        // File systems without modes, such as FAT, refuse any change.
        if (File.GetUnixFileMode(to) != mode)
        {
            File.SetUnixFileMode(to, mode);
        }
    }

    private static byte[] Terminated(string path) => Encoding.UTF8.GetBytes(path + '\0');

    /// <summary>The runtime's wrapper of stat(2). The layout of libc's own result differs between systems and
    /// processors; the wrapper's is the same everywhere.</summary>
    [DllImport("libSystem.Native", EntryPoint = "SystemNative_Stat")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Stat(byte[] path, out Status status);

    [DllImport("libc", SetLastError = true), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint realpath(byte[] path, [Out] byte[] resolved);

    [DllImport("libc"), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int fchown(int descriptor, uint owner, uint group);

    /// <summary>The first fields of the runtime's FileStatus, with room for the rest.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 512)]
    public struct Status
    {
        public int Flags;
        public int Mode;
        public uint Owner;
        public uint Group;

        public readonly bool IsRegularFile => (Mode & 0xF000) == 0x8000;
    }
}
