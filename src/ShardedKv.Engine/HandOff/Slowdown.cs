namespace ShardedKv.Engine.HandOff;

/// <summary>Says how long a group's writes take now, as a percentage of what they took before shards began to move.
/// Nodes send the number to each other.</summary>
internal readonly record struct Slowdown(int Percent)
{
    /// <summary>The group has no clients at the moment.</summary>
    public static readonly Slowdown NoClients = new(1);

    /// <summary>The group has clients, but too few of their writes have been timed. It counts as the worst slowdown.
    /// </summary>
    public static readonly Slowdown Unknown = new(1_000);

    public bool HasClients => Percent > NoClients.Percent;

    public static Slowdown Of(double ratio) =>
        new((int)Math.Clamp(100 * ratio, NoClients.Percent + 1, Unknown.Percent));

    public static Slowdown Worse(Slowdown one, Slowdown other) => one.Percent > other.Percent ? one : other;
}
