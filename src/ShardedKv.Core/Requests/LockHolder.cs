using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Identifies a client that holds or waits for a lock. The store treats requests with the same holder as one client, so
/// two clients that must exclude each other need different holders. The default value is rejected.
/// </summary>
public readonly record struct LockHolder(Guid Value)
{
    /// <summary>The first half of the id. For a holder that has logged in, the HTTP server derives it from the user.
    /// </summary>
    internal long Owner => BinaryPrimitives.ReadInt64BigEndian(Value.ToByteArray(bigEndian: true));

    /// <summary>Creates a unique, random holder.</summary>
#pragma warning disable RS0030 // A name that the caller could make as well; nothing is decided by it.
    public static LockHolder New() => new(Guid.NewGuid());
#pragma warning restore RS0030

    /// <summary>
    /// Derives a holder from a text. The same text always gives the same holder: the first 16 bytes of its SHA-256
    /// hash.
    /// </summary>
    public static LockHolder FromText(string text) => new(new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16), bigEndian: true));

    public override string ToString() => Value.ToString("n");
}
