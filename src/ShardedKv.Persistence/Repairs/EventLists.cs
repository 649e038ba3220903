using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Repairs;

/// <summary>The lists of the index that some events are in, and so the projections that they concern.</summary>
internal sealed class EventLists(IndexKeys keys)
{
    private const int TagsMax = 32;

    private readonly HashSet<string> _tags = [];

    /// <summary>As of <see cref="IndexKeys.HashOf"/>. It is empty if there are too many to name.</summary>
    public int[] Hashes =>
        _tags.Count > TagsMax ? [] : [.. _tags.Select(keys.Tagged).Append(keys.AllEvents).Select(IndexKeys.HashOf)];

    public void Add(StoredEvent one) => _tags.UnionWith(_tags.Count > TagsMax ? [] : one.Tags);
}
