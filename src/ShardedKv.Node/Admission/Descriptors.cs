using System.Runtime.InteropServices;
using ShardedKv.Core.Failures;

namespace ShardedKv.Node.Admission;

/// <summary>Works out how many HTTP connections the process's limit on file descriptors allows.</summary>
internal static class Descriptors
{
    /// <summary>Kept free beside those that the node has open: for stores, snapshots, links and assemblies.</summary>
    private const int Margin = 192;

    /// <summary>About what a node with a few groups has open once it serves.</summary>
    private const int OwnMin = 256;

    private const int ConnectionsMin = 16;

    /// <param name="own">The descriptors that are open or reserved, without the HTTP connections.</param>
    public static int ConnectionsWithin(long limit, long own) => (int)Math.Clamp(
        limit - Math.Max(own, OwnMin) - Margin - ConnectionTable.SpareMax, ConnectionsMin, int.MaxValue);

    /// <param name="connections">The HTTP connections that are open.</param>
    /// <returns>Null if that cannot be told now, or the system has no such limit.</returns>
    public static int? ConnectionsAllowed(int connections)
    {
        if (!(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
            || GetLimit(OperatingSystem.IsLinux() ? 7 : 8, out var limit) != 0)
        {
            return null;
        }

        try
        {
            var open = Directory.EnumerateFileSystemEntries("/dev/fd").Count() + ReservedDescriptors.Count;
            return ConnectionsWithin((long)Math.Min(limit.Soft, int.MaxValue), open - connections);
        }
        catch (IOException failure) when (ResourceShortage.IsCauseOf(failure))
        {
            return ConnectionsWithin((long)limit.Soft, (long)limit.Soft - connections);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="resource">RLIMIT_NOFILE.</param>
    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetLimit(int resource, out ResourceLimit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly struct ResourceLimit
    {
        public readonly nuint Soft;
        public readonly nuint Hard;
    }
}
