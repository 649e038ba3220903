using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Computes which shards a group must fetch: those that configurations have assigned to it, and those that are
/// announced to it.</summary>
/// <remarks>If a shard is to arrive several times, only its earliest move counts. No group has the data for the next
/// move until the shard has arrived here and left again.</remarks>
internal static class WantedCopies
{
    /// <param name="announced">The configuration that the meta group has announced but not published, or null if there
    /// is none.</param>
    /// <returns>The source group and the cursor of each copy, by configuration number and shard.</returns>
    public static Dictionary<(ConfigNumber Number, ShardId Shard), (GroupId From, CopyCursor? Copy)> Of(
        HandOffView view, Configuration? announced)
    {
        var current = view.Configuration;
        var wanted = view.Staging.Where(staged => staged.Number <= current.Number)
            .GroupBy(staged => staged.Shard).Select(shard => shard.MinBy(staged => staged.Number)!)
            .ToDictionary(staged => (staged.Number, staged.Shard), staged => (staged.From, staged.Copy));
        if (announced is null || announced.Number != current.Number.Next() || current.Number.Value == 0)
        {
            return wanted;
        }

        var begun = view.Staging.Where(staged => staged.Number > current.Number).ToDictionary(staged => staged.Shard);
        var before = wanted.Keys.Select(key => key.Shard).ToHashSet();
        foreach (var gained in ShardMoves.Between(current, announced, view.Group)
            .Gained.Where(gained => !before.Contains(gained.Shard)))
        {
            if (current.Shards.FirstOrDefault(shard => shard.Shard == gained.Shard) is { } owned)
            {
                wanted.Add(
                    (announced.Number, gained.Shard), (owned.Group, begun.GetValueOrDefault(gained.Shard)?.Copy));
            }
        }

        return wanted;
    }
}
