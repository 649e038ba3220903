using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Node.Security.Authentication;

/// <summary>Random ids and secrets.</summary>
internal static class Secrets
{
    public const int IdCharacters = 16;

    private const int SecretBytes = 32;

    public static string NewId() => RandomNumberGenerator.GetHexString(IdCharacters, lowercase: true);

    public static string NewSecret() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes));

    public static byte[] HashOf(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    public static bool Matches(string secret, byte[] hash) =>
        CryptographicOperations.FixedTimeEquals(HashOf(secret), hash);
}
