using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Marks the data directory of a node that has never been ready. Without it, a new node that crashed and
/// started again would pass for a restarted one, and let a rollout go on too early.</summary>
internal static class NewNodeMark
{
    private const string Name = "NEW-NODE";

    private static ReadOnlySpan<byte> Text => "This node has not been ready yet. It deletes this file when it is.\n"u8;

    public static bool IsSet(string dataDirectory) => File.Exists(PathOf(dataDirectory));

    /// <exception cref="IOException">The disk refused.</exception>
    public static void Set(string dataDirectory, bool isNew)
    {
        var path = PathOf(dataDirectory);
        if (isNew)
        {
            Durably.Replace(path, Text);
        }
        else
        {
            Patiently.Delete(path);
            Durably.SyncDirectory(Path.GetDirectoryName(path)!);
        }
    }

    private static string PathOf(string dataDirectory) => Path.Combine(Path.GetFullPath(dataDirectory), Name);
}
