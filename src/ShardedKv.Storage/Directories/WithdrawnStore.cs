using ShardedKv.Storage.Files;

namespace ShardedKv.Storage;

/// <summary>The mark that a replica's store must not be used any more, and why: store.withdrawn beside it. The replica's journal stays whole;
/// another store is fetched from the group, whose snapshot then takes its place.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class WithdrawnStore
{
    private const string Suffix = ".withdrawn";

    /// <summary>Durable when it returns. Again: the first reason stays.</summary>
    /// <param name="first">As in <see cref="ReplicaFiles.Open"/>.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void Mark(string first, string reason)
    {
        if (ReasonOf(first) is null)
        {
            Durably.Replace(PathOf(first), ChecksummedText.Seal(reason.ReplaceLineEndings(" ")));
        }
    }

    /// <returns>Null: the store is in use. A mark that cannot be read is a mark.</returns>
    public static string? ReasonOf(string first)
    {
        var path = PathOf(first);
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            return ChecksummedText.TryOpen(File.ReadAllBytes(path), out var reason)
                ? reason.TrimEnd('\n')
                : $"{path} fails its checksum";
        }
        catch (IOException failure)
        {
            return $"{path} cannot be read: {failure.Message}";
        }
    }

    /// <summary>Another store is in its place, durably. A crash before leaves the mark, and the store is fetched once more.</summary>
    public static void Unmark(string first)
    {
        File.Delete(PathOf(first));
        Durably.SyncDirectory(Path.GetDirectoryName(first)!);
    }

    /// <summary>Whether the mark was made by the <c>skv repair</c> of a version before RocksDB stores. That one does
    /// not check the directory's format, and takes a store that is a directory for a missing file.</summary>
    internal static bool IsMistaken(string first) =>
        ReasonOf(first) is { } reason
        && Directory.GetDirectories(Path.GetDirectoryName(first)!).Any(store => reason.StartsWith(
            $"The replica's store file, {Path.GetFileName(store)}, is missing", StringComparison.Ordinal));

    private static string PathOf(string first) => Path.ChangeExtension(Path.GetFullPath(first), Suffix);
}
