using System.Security.Cryptography;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Import;

/// <summary>All keys of a store as lines that can be compared.</summary>
internal static class StoreContent
{
    public static string Line(ReadOnlySpan<byte> key, byte[] value, TimeSpan? expiresIn = null) =>
        $"{Convert.ToHexString(key)} {value.Length} {Convert.ToHexString(SHA256.HashData(value))} {expiresIn}";

    public static async Task<List<string>> OfAsync(StoreInProcess store)
    {
        using var client = new KvClient(new KvClientOptions([store.Address]));
        var lines = new List<string>();
        await foreach (var row in client.ScanAsync(new Scan(KeyRange.All)))
        {
            await using var content = client.Store.Open(row.Value);
            var value = new byte[content.Length];
            await content.ReadExactlyAsync(value);
            lines.Add(Line(row.Key.Span, value, row.ExpiresIn));
        }

        return lines;
    }
}
