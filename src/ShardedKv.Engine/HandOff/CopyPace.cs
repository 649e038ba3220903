using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Decides how much of the time a group may copy shards in the background while clients use it or the source.
/// </summary>
/// <remarks>
/// <para>The copies' share of the time grows while the clients' writes are slowed down by less than
/// <see cref="SlowdownGoal"/>, and shrinks while they are slowed down by more. Below 1, one piece is copied at a time,
/// and is followed by a pause. Above 1, that many shards are copied at once. The share never falls below what
/// <see cref="HandOffOptions.AnnouncedRest"/> leaves, so clients cannot starve a copy.</para>
/// <para>Pieces that are in flight together wait for each other, and so each seems to take as long as all of them.
/// Their pauses therefore overlap. Added up, they would leave the copies only a fraction of their share.</para>
/// </remarks>
internal sealed class CopyPace(HandOffOptions options)
{
    /// <summary>The percentage of their usual time that the clients' writes may take.</summary>
    public const int SlowdownGoal = 150;

    // The share changes at most this often, in milliseconds, and by at most these factors.
    private const long AdjustmentInterval = 100;
    private const double GrowthMax = 1.4;
    private const double ShrinkageMax = 0.6;

    // The longest pause, in milliseconds. A piece that took very long was delayed by something other than load.
    private const long PauseMillisecondsMax = 1_000;

    // A pause ends only with the replica's next tick. Up to this many milliseconds of that are taken off later pauses.
    private const long CreditMillisecondsMax = 20;

    private double share;
    private double credit;
    private MonotonicTime? adjustedAt;
    private MonotonicTime? pausedUntil;

    /// <summary>The number of shards whose rows may be copied at once.</summary>
    public int Copies => Math.Max(1, (int)share);

    public bool Allows => pausedUntil is null;

    /// <summary>Begins again with the smallest share.</summary>
    public void Reset() => (share, credit, adjustedAt, pausedUntil) = (0, 0, null, null);

    public void Tick(MonotonicTime now)
    {
        if (pausedUntil is { } until && now >= until)
        {
            (credit, pausedUntil) = (Math.Min(now.Milliseconds - until.Milliseconds, CreditMillisecondsMax), null);
        }
    }

    /// <summary>Adjusts the share, and begins the pause that follows a piece.</summary>
    /// <param name="piece">The time that the piece took, without round trips.</param>
    /// <param name="timesMax">The longest pause, as a multiple of that time.</param>
    public void PauseAfter(TimeSpan piece, Slowdown slowdown, int timesMax, MonotonicTime now)
    {
        if (!(now.Milliseconds - adjustedAt?.Milliseconds < AdjustmentInterval))
        {
            var factor = Math.Clamp(Math.Sqrt((double)SlowdownGoal / slowdown.Percent), ShrinkageMax, GrowthMax);
            share = Math.Clamp(share * factor, 1.0 / (1 + options.AnnouncedRest), options.CopiesMax);
            adjustedAt = now;
        }

        var pause = (piece.TotalMilliseconds * Math.Clamp((1 / share) - 1, 0, timesMax)) - credit;
        credit = Math.Max(0, -pause);
        if ((long)Math.Round(Math.Min(pause, PauseMillisecondsMax)) is > 0 and var milliseconds)
        {
            pausedUntil = new MonotonicTime(Math.Max(now.Milliseconds + milliseconds, pausedUntil?.Milliseconds ?? 0));
        }
    }
}
