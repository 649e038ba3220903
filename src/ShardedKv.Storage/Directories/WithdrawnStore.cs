using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>The mark that a replica's store must not be used any more, and why: store.withdrawn beside it. The replica's journal stays whole;
/// another store is fetched from the group, whose snapshot then takes its place.</summary>
internal static class WithdrawnStore
{
    /// <summary>Ends the reason for a store whose rows differ from their hash.</summary>
    internal const string WrongHash = "do not match their hash";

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
        Patiently.Delete(PathOf(first));
        Durably.SyncDirectory(Path.GetDirectoryName(first)!);
    }

    /// <summary>Decodes the mark. It holds only the text of the reason, also where a released version has made it.
    /// </summary>
    /// <returns>Null if the store is in use.</returns>
    internal static WithdrawalCause? CauseOf(string first)
    {
        if (ReasonOf(first) is not { } reason)
        {
            return null;
        }

        var isMistake = Directory.GetDirectories(Path.GetDirectoryName(first)!).Any(store => reason.StartsWith(
            $"The replica's store file, {Path.GetFileName(store)}, is missing", StringComparison.Ordinal));

        // The first text is how the message of a StoreException ends.
        var isDamage = reason.Contains($"', {StoreFailure.Corrupt})", StringComparison.Ordinal)
            || reason.EndsWith(WrongHash, StringComparison.Ordinal);
        return isMistake ? WithdrawalCause.Mistake : isDamage ? WithdrawalCause.Damage : WithdrawalCause.Other;
    }

    private static string PathOf(string first) => Path.ChangeExtension(Path.GetFullPath(first), Suffix);
}
