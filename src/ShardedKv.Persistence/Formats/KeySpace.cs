using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>Makes keys that are all in one shard.</summary>
internal sealed class KeySpace(string journal, string tag)
{
    private readonly byte[] _place = Encoding.UTF8.GetBytes($"{journal}{{{tag}}}");

    public Key Stored(char kind, ReadOnlySpan<byte> rest = default) => Of(PersistenceKeys.Stored, kind, rest);

    public Key Watchable(char kind, ReadOnlySpan<byte> rest = default) => Of(PersistenceKeys.Watchable, kind, rest);

    public Key Uploaded(char kind, ReadOnlySpan<byte> rest) => Of(PersistenceKeys.Uploaded, kind, rest);

    private Key Of(byte space, char kind, ReadOnlySpan<byte> rest) =>
        Key.Of((byte[])[.. ReservedKeys.Prefix, space, .. _place, (byte)kind, .. rest]);
}
