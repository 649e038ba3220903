using System.Text;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>Makes keys that are all in one shard.</summary>
internal sealed class KeySpace(string journal, string tag)
{
    public PartitionLayout Layout { get; } = new(Encoding.UTF8.GetBytes($"{journal}{{{tag}}}"));

    public Key Stored(char kind, ReadOnlySpan<byte> rest = default) =>
        Key.Of(Layout.Of(PersistenceKeys.Stored, kind, rest));

    public Key Watchable(char kind, ReadOnlySpan<byte> rest = default) =>
        Key.Of(Layout.Of(PersistenceKeys.Watchable, kind, rest));
}
