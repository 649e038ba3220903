using ShardedKv.Storage.Files;
using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>
/// Creates a segment under a temporary name, and renames it only after a sync. Every file with a segment's name
/// therefore has a complete header.
/// </summary>
internal static class NewSegment
{
    /// <summary>Creates and syncs the file under its temporary name. On failure, it tries to delete the file.</summary>
    public static ILogFile Create(ILogFiles files, SegmentHeader header, long bytes, Action<ILogFile> sync)
    {
        var name = SegmentHeader.NameOf(header.Number) + Durably.UnfinishedSuffix;
        files.Delete(name);
        ILogFile? file = null;
        try
        {
            file = files.Create(name, bytes);
            file.Write(0, header.Encode());
            sync(file);
            return file;
        }
        catch
        {
            file?.Dispose();
            TryDelete(files, name);
            throw;
        }
    }

    /// <summary>Gives the file its final name. The caller must then sync the directory.</summary>
    public static void RenameToFinal(ILogFiles files, long number)
    {
        var name = SegmentHeader.NameOf(number);
        files.Rename(name + Durably.UnfinishedSuffix, name);
    }

    private static void TryDelete(ILogFiles files, string name)
    {
        try
        {
            files.Delete(name);
        }
        catch (IOException)
        {
            // The next attempt, or the next recovery, deletes the file.
        }
    }
}
