using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>gathering: what the node has promised while its cluster is founded, with a checksum.</summary>
internal static class FormationFile
{
    public const string Name = "gathering";

    public static void Write(string directory, string text) => Durably.Replace(Path.Combine(directory, Name), ChecksummedText.Seal(text));

    /// <returns>Null: there is none.</returns>
    /// <exception cref="DataDirectoryException">It is damaged.</exception>
    public static string? Read(string directory)
    {
        var file = Path.Combine(directory, Name);
        return !File.Exists(file) ? null
            : ChecksummedText.TryOpen(File.ReadAllBytes(file), out var text) ? text
            : throw DataDirectoryException.Damaged(file, "the checksum does not match");
    }
}
