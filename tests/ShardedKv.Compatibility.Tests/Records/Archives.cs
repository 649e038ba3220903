using System.Formats.Tar;
using System.IO.Compression;

namespace ShardedKv.Compatibility.Tests.Records;

internal static class Archives
{
    /// <summary>Unpacks a <c>.tar.gz</c> file into a folder, which it creates.</summary>
    public static async Task UnpackAsync(string file, string folder)
    {
        Directory.CreateDirectory(folder);
        await using var packed = File.OpenRead(file);
        await using var archive = new GZipStream(packed, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false);
    }
}
