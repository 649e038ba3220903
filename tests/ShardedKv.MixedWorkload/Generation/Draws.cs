namespace ShardedKv.MixedWorkload.Generation;

internal static class Draws
{
    public static bool Percent(this Random random, int percent) => random.Next(100) < percent;

    public static T Pick<T>(this Random random, IReadOnlyList<T> items) => items[random.Next(items.Count)];

    /// <summary>Whole milliseconds, at least one.</summary>
    public static TimeSpan UpTo(this Random random, TimeSpan max) =>
        TimeSpan.FromMilliseconds(1 + random.Next(Math.Max(1, (int)max.TotalMilliseconds)));

    public static T Weighted<T>(this Random random, IReadOnlyList<(int Weight, T Item)> items)
    {
        var left = random.Next(items.Sum(item => item.Weight));
        return items.First(item => (left -= item.Weight) < 0).Item;
    }
}
