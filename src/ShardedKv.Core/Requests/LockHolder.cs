using System.Security.Cryptography;
using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>Who asks for a lock. The same holder that asks again gets the same answer, and keeps its place in the line: so no two who may work at the same time may be the same holder.</summary>
public readonly record struct LockHolder(Guid Value)
{
    /// <summary>One that nobody else is.</summary>
#pragma warning disable RS0030 // A name that the caller could make as well; nothing is decided by it.
    public static LockHolder New() => new(Guid.NewGuid());
#pragma warning restore RS0030

    /// <summary>The same text is the same holder everywhere: 16 bytes of its SHA-256.</summary>
    public static LockHolder FromText(string text) => new(new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16), bigEndian: true));

    public override string ToString() => Value.ToString("n");
}
