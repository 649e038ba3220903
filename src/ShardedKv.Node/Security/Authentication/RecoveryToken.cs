using System.Security.Cryptography;
using ShardedKv.Node.Security.Identities;
using ShardedKv.Storage.Files;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>The way back in when no administrator can log in: a token whose hash lies in a node's data directory.
/// </summary>
/// <remarks>Whoever can write that directory can already read and change the node's data.</remarks>
internal static class RecoveryToken
{
    public const string Prefix = "skvr_";

    private const string FileName = "recovery-token.sha256";

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    /// <summary>Replaces any earlier token of this node.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The file cannot be written.</exception>
    public static string Create(string dataDirectory)
    {
        var token = Prefix + Secrets.NewSecret();
        Delete(dataDirectory);
        using var file = new FileStream(Path.Combine(dataDirectory, FileName), FileMode.CreateNew);
        file.Write(Secrets.HashOf(token));
        if (!OperatingSystem.IsWindows())
        {
            // The node must be able to read a file that root has written, and the hash is no secret.
            File.SetUnixFileMode(
                file.SafeFileHandle, UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }

        return token;
    }

    public static void Delete(string dataDirectory) => Patiently.Delete(Path.Combine(dataDirectory, FileName));

    /// <returns>Null if this is not the node's token.</returns>
    public static Credential? Check(string token, string dataDirectory)
    {
        try
        {
            var file = new FileInfo(Path.Combine(dataDirectory, FileName));
            return file is { Exists: true, Length: SHA256.HashSizeInBytes }
                && Secrets.Matches(token, File.ReadAllBytes(file.FullName))
                    ? new Credential(LoginMethod.Recovery, "(recovery)", file.LastWriteTimeUtc + Lifetime)
                    : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
