using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Backups.Points;

/// <summary>The secret with which restore points are encrypted.</summary>
internal sealed class BackupKey
{
    public const int IdBytes = 8;

    private const int KeyBytes = 32;
    private const int FileBytesMax = 1024;

    private readonly byte[] _secret;

    public BackupKey(byte[] secret)
    {
        _secret = secret;
        Id = HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, IdBytes, [], "key id"u8.ToArray());
    }

    /// <summary>Tells keys apart, and reveals nothing about them.</summary>
    public byte[] Id { get; }

    /// <param name="path">Of a text file with 32 bytes in base64 or hexadecimal. It may be a pipe.</param>
    /// <exception cref="BackupKeyException">The file cannot be read, or has something else.</exception>
    public static BackupKey Load(string path)
    {
        var text = new char[FileBytesMax];
        try
        {
            using var reader = new StreamReader(path);
            text = text[..reader.ReadBlock(text)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new BackupKeyException("the key file", $"cannot be read: {failure.Message.TrimEnd('.')}");
        }

        return Decode(new string(text).Trim()) is { } secret
            ? new BackupKey(secret)
            : throw new BackupKeyException(
                path,
                $"must have {KeyBytes} random bytes in base64 or hexadecimal, "
                + $"as `openssl rand -base64 {KeyBytes}` prints them");
    }

    /// <summary>Each file has a key of its own, so its frames can be counted from 0, and it cannot pass for another.
    /// </summary>
    public AesGcm CipherOf(string file, byte[] salt, int tagBytes) => new(
        HKDF.DeriveKey(HashAlgorithmName.SHA256, _secret, KeyBytes, salt, Encoding.UTF8.GetBytes(file)), tagBytes);

    private static byte[]? Decode(string text)
    {
        if (text.Length == 2 * KeyBytes && text.All(char.IsAsciiHexDigit))
        {
            return Convert.FromHexString(text);
        }

        var secret = new byte[KeyBytes];
        var base64 = text.Replace('-', '+').Replace('_', '/').TrimEnd('=') + "=";
        return Convert.TryFromBase64String(base64, secret, out var length) && length == KeyBytes ? secret : null;
    }
}
