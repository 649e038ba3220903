using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace ShardedKv.Storage.Logs.Disk;

/// <summary>Counts the hard links of an open file, for which .NET has no API.</summary>
/// <remarks>It uses statx(2), because the layout of its result is the same on all processors.</remarks>
[SupportedOSPlatform("linux")]
internal static class HardLinks
{
    private const int EmptyPath = 0x1000;
    private const uint LinkCount = 0x4;

    /// <returns>Null if the system does not report the count.</returns>
    public static uint? CountOf(SafeFileHandle file)
    {
        try
        {
            return statx(file, [0], EmptyPath, LinkCount, out var status) == 0 && (status.Mask & LinkCount) != 0
                ? status.Links
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int statx(SafeFileHandle file, byte[] path, int flags, uint wanted, out Status status);

    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Status
    {
        [FieldOffset(0)]
        public uint Mask;

        [FieldOffset(16)]
        public uint Links;
    }
}
