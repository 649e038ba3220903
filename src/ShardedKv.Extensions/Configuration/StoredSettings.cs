using System.Text;
using Microsoft.Extensions.Configuration;

namespace ShardedKv.Extensions.Configuration;

/// <summary>Reads keys as settings.</summary>
internal static class StoredSettings
{
    /// <summary>The most memory for all settings, which guards against a prefix that has an application's
    /// data.</summary>
    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>Roughly what a dictionary needs for an entry beside its texts.</summary>
    private const int EntryBytes = 100;

    public static async Task<Dictionary<string, string?>> ReadAsync(KvStore store, CancellationToken cancellation)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        var bytes = 0L;
        await foreach (var entry in store.ScanAsync<byte[]>("", cancellation).ConfigureAwait(false))
        {
            bytes += EntryBytes + entry.Key.Length + entry.Value.Length;
            if (bytes > BytesMax)
            {
                throw new KvValueException(
                    $"The settings under '{store.Options.Prefix?.Bytes}' take more than {BytesMax >> 20} MiB. "
                    + "Use a prefix that has only settings.");
            }

            settings[entry.Key.Replace("/", ConfigurationPath.KeyDelimiter)] = TextOf(entry.Value);
        }

        return settings;
    }

    /// <summary>A value that came from a file or from echo can have a byte order mark and a final line break.</summary>
    private static string TextOf(byte[] value)
    {
        using var reader = new StreamReader(new MemoryStream(value), Encoding.UTF8, true, bufferSize: 128);
        return reader.ReadToEnd().TrimEnd('\r', '\n');
    }
}
