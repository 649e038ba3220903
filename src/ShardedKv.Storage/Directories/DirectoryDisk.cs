using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>The disk under a data directory: what it refuses is said in the words of the directory.</summary>
internal static class DirectoryDisk
{
    public static void Use(string path, Action act) => Use(path, () =>
    {
        act();
        return true;
    });

    public static T Use<T>(string path, Func<T> act)
    {
        try
        {
            return act();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable,
                path,
                $"it cannot be used: {failure.Message}",
                FullDisk.IsMeantBy(failure)
                    ? "Free up space on its disk"
                    : "Check that the path is a directory which this user may read and write",
                failure);
        }
    }
}
