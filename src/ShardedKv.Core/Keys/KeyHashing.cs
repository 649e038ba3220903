namespace ShardedKv.Core.Keys;

/// <summary>
/// Which part of a key is hashed to select its shard. The setting <c>sharded-kv.limits.hashing</c> fixes this when the
/// cluster is created.
/// </summary>
public enum KeyHashing
{
    /// <summary>The whole key is hashed. Clusters that were created before hash tags existed use this.</summary>
    WholeKey = 0,

    /// <summary>
    /// Only the hash tag is hashed, which is the text between the first <c>{</c> and the next <c>}</c>. So
    /// <c>{cart17}/items</c> and <c>{cart17}/owner</c> are in the same shard. A key without a tag, or with an empty
    /// one, is hashed whole. This is the default for new clusters.
    /// </summary>
    Tag = 1,
}
