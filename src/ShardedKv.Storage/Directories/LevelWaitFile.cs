using System.Globalization;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Keeps how long a node has waited for a feature level, so that a restart does not begin the wait again.
/// </summary>
/// <remarks>A rollback begins it again, because each version deletes the wait for a level above its own. The wait
/// of an earlier version stays, so that a refused upgrade changes nothing.</remarks>
internal static class LevelWaitFile
{
    public const string Name = "level-wait";

    /// <summary>Call once when the node starts. It deletes a wait that no longer counts.</summary>
    /// <param name="level">The highest level that this version supports.</param>
    /// <returns>Null if there is no wait, if it is damaged, or if a version of another level has run here since.
    /// </returns>
    /// <exception cref="IOException">The disk refused.</exception>
    public static TimeSpan? Load(string directory, int level)
    {
        var path = Path.Combine(directory, Name);
        if (!File.Exists(path))
        {
            return null;
        }

        if (ChecksummedText.TryOpen(File.ReadAllBytes(path), out var text)
            && text.Split(' ', '\n') is ["level", var saved, "waited-ms", var time, ..]
            && int.TryParse(saved, CultureInfo.InvariantCulture, out var savedLevel) && savedLevel <= level
            && long.TryParse(time, CultureInfo.InvariantCulture, out var milliseconds))
        {
            return savedLevel == level ? TimeSpan.FromMilliseconds(milliseconds) : null;
        }

        Save(directory, level, null);
        return null;
    }

    /// <param name="waited">Null deletes the wait.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void Save(string directory, int level, TimeSpan? waited)
    {
        var path = Path.Combine(directory, Name);
        if (waited is not { } time)
        {
            Patiently.Delete(path);
            Durably.SyncDirectory(directory);
            return;
        }

        var text = FormattableString.Invariant($"level {level}\nwaited-ms {(long)time.TotalMilliseconds}\n");
        Durably.Replace(path, ChecksummedText.Seal(text));
    }
}
