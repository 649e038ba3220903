using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Core.Meta;

/// <summary>
/// An idempotency key for a write or a cluster operation, chosen by the caller. A request that is sent again with the
/// same id is applied once and gets the same reply.
/// </summary>
public readonly record struct RequestId(Guid Value)
{
    /// <summary>
    /// Derives an id from a text, such as an order number. The same text always gives the same id: the first 16 bytes
    /// of its SHA-256 hash.
    /// </summary>
    public static RequestId FromText(string text) => new(new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16), bigEndian: true));

    public override string ToString() => Value.ToString("n");
}
