using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;
using ShardedKv.Cli.Files;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Certificates;

/// <summary>Writes certificates and keys so that a running node never reads half a file, and can read the whole one
/// whoever has written it and with whatever umask.</summary>
internal static class PemFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Public = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Only the owner can read the file, from the moment that it is created.</summary>
    /// <param name="isOfNode">If root writes a node's key into another user's directory, that user gets it.</param>
    public static void WriteKey(string path, string pem, bool isOfNode) => Write(path, pem, overwrite: false, file =>
    {
        if (isOfNode && !OperatingSystem.IsWindows() && UnixFiles.StatusOf(Path.GetDirectoryName(path)!) is { } folder)
        {
            _ = UnixFiles.TrySetOwner(file, folder.Owner, folder.Group);
        }
    });

    /// <summary>A file that is replaced keeps its owner and mode. Everyone can read a new one.</summary>
    public static void WriteCertificate(string path, string pem, bool overwrite) => Write(path, pem, overwrite, file =>
    {
        if (!OperatingSystem.IsWindows() && !TryKeepAccess(path, file))
        {
            MakePublic(file, pem);
        }
    });

    [UnsupportedOSPlatform("windows")]
    private static bool TryKeepAccess(string path, SafeFileHandle file)
    {
        if (UnixFiles.StatusOf(path) is not { } old)
        {
            return false;
        }

        UnixFiles.CopyAccess(old, file);
        return UnixFiles.StatusOf(file) is { } kept && (kept.Owner, kept.Group) == (old.Owner, old.Group);
    }

    [UnsupportedOSPlatform("windows")]
    private static void MakePublic(SafeFileHandle file, string pem)
    {
        if (HasKey(pem))
        {
            throw new IOException(
                "The file also holds a key, and this user cannot keep its owner. Renew it as its owner or as root.");
        }

        try
        {
            File.SetUnixFileMode(file, Public);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // A file system without modes, such as FAT, gives all files the same ones.
        }
    }

    private static bool HasKey(string pem) => pem.Contains("PRIVATE KEY-----", StringComparison.Ordinal);

    private static void Write(string path, string pem, bool overwrite, Action<SafeFileHandle> setAccess)
    {
        var temporary = $"{path}.{Path.GetRandomFileName()}";
        try
        {
            // Windows gives a file its access rules when it is created. On Unix, setAccess opens it to others.
            using (var file = OperatingSystem.IsWindows() && (overwrite || !HasKey(pem))
                ? OutputFile.Begin(temporary, path)
                : PrivateFile.Open(temporary, FileMode.CreateNew))
            {
                setAccess(file.SafeFileHandle);
                file.Write(Encoding.UTF8.GetBytes(pem.TrimEnd() + "\n"));
                file.SyncToDisk();
            }

            Patiently.Move(temporary, path, overwrite);
        }
        finally
        {
            Patiently.Delete(temporary);
        }
    }
}
