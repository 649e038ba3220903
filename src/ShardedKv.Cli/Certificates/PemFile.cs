using System.Text;

namespace ShardedKv.Cli.Certificates;

/// <summary>Writes certificates and keys so that a running node never reads half a file.</summary>
internal static class PemFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Only the owner can read the file, from the moment that it is created.</summary>
    public static void WriteKey(string path, string pem) => Write(path, pem, OwnerOnly, overwrite: false);

    public static void WriteCertificate(string path, string pem, bool overwrite) =>
        Write(path, pem, OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead, overwrite);

    private static void Write(string path, string pem, UnixFileMode mode, bool overwrite)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
        }

        var temporary = $"{path}.{Path.GetRandomFileName()}";
        try
        {
            using (var file = new FileStream(temporary, options))
            {
                file.Write(Encoding.UTF8.GetBytes(pem.TrimEnd() + "\n"));
                file.Flush(flushToDisk: true);
            }

            File.Move(temporary, path, overwrite);
        }
        finally
        {
            File.Delete(temporary);
        }
    }
}
