using System.Formats.Tar;
using System.IO.Compression;

namespace ShardedKv.Persistence.Tests;

/// <summary>A node's data directory as a fixture.</summary>
internal static class StoredFolder
{
    public static async Task UnpackAsync(string file, string folder)
    {
        await using var archive = new GZipStream(File.OpenRead(file), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
    }

    /// <param name="variable">The environment variable that names the file.</param>
    public static async Task PackIfAskedAsync(string variable, string folder)
    {
        if (Environment.GetEnvironmentVariable(variable) is { } path)
        {
            await using var archive = new GZipStream(File.Create(path), CompressionLevel.SmallestSize);
            await TarFile.CreateFromDirectoryAsync(folder, archive, includeBaseDirectory: false);
        }
    }
}
