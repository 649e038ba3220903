using ShardedKv.Storage.Logs.Disk;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>Manages the marker file that keeps a log from opening after a failed sync, until it is repaired.</summary>
internal static class SyncMark
{
    public const string Name = "SYNC-FAILED";

    private static ReadOnlySpan<byte> Text =>
        "A sync of this log failed. Check the disk, then run 'skv repair' on the node's data directory.\n"u8;

    /// <summary>
    /// Tries to create the marker, which may fail on a disk that has just failed. The running log is stopped in either
    /// case.
    /// </summary>
    public static void TryCreate(ILogFiles files)
    {
        try
        {
            using var file = files.Create(Name, Text.Length);
            file.Write(0, Text);
            file.Sync();
            files.SyncDirectory();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The marker may exist anyway. If it does not, recovery still rewrites the last batch before it trusts it.
        }
    }

    public static bool Exists(ILogFiles files) => files.Names().Contains(Name);

    public static void Remove(ILogFiles files)
    {
        files.Delete(Name);
        files.SyncDirectory();
    }
}
