using ShardedKv.Core.Configurations;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>The shards that a group fetches: what the configurations give to it, and what is announced to it. Of a shard that is to come several times only the first time:
/// until it was here and is gone again nobody has it for the next.</summary>
internal static class WantedCopies
{
    /// <param name="announced">What g0 has announced and not published; null: nothing.</param>
    /// <returns>By number and shard: who has it, and how far it is copied.</returns>
    public static Dictionary<(ConfigNumber Number, ShardId Shard), (GroupId From, CopyCursor? Copy)> Of(HandOffView view, Configuration? announced)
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
        foreach (var gained in ShardMoves.Between(current, announced, view.Group).Gained.Where(gained => !before.Contains(gained.Shard)))
        {
            if (current.Shards.FirstOrDefault(shard => shard.Shard == gained.Shard) is { } owned)
            {
                wanted.Add((announced.Number, gained.Shard), (owned.Group, begun.GetValueOrDefault(gained.Shard)?.Copy));
            }
        }

        return wanted;
    }
}
