using System.Globalization;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Keeps how long a node has waited for a feature level, so that a restart does not begin the wait again.
/// </summary>
/// <remarks>A rollback must begin it again, but earlier releases do not know this file and leave it alone. They do
/// delete an unfinished <see cref="GatheringFile"/> whenever they start. So the wait counts only while an empty file
/// of that name stands beside it.</remarks>
internal static class LevelWaitFile
{
    public const string Name = "level-wait";

    public const string WitnessName = GatheringFile.Name + Durably.UnfinishedSuffix;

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

        if (File.Exists(Path.Combine(directory, WitnessName))
            && ChecksummedText.TryOpen(File.ReadAllBytes(path), out var text)
            && text.Split(' ', '\n') is ["level", var saved, "waited-ms", var time, ..]
            && saved == level.ToString(CultureInfo.InvariantCulture)
            && long.TryParse(time, CultureInfo.InvariantCulture, out var milliseconds))
        {
            return TimeSpan.FromMilliseconds(milliseconds);
        }

        Save(directory, level, null);
        return null;
    }

    /// <param name="waited">Null deletes the wait.</param>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void Save(string directory, int level, TimeSpan? waited)
    {
        var (path, witness) = (Path.Combine(directory, Name), Path.Combine(directory, WitnessName));
        if (waited is not { } time)
        {
            Patiently.Delete(path);
            Patiently.Delete(witness);
            Durably.SyncDirectory(directory);
            return;
        }

        // The witness comes second, so that it never vouches for a wait from before a rollback.
        var text = FormattableString.Invariant($"level {level}\nwaited-ms {(long)time.TotalMilliseconds}\n");
        Durably.Replace(path, ChecksummedText.Seal(text));
        if (!File.Exists(witness))
        {
            PrivateFiles.Create(witness).Dispose();
            Durably.SyncDirectory(directory);
        }
    }
}
