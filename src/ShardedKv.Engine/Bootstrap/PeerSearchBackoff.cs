namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Decides when to ask discovery for missing peers. It asks on every tick at first, then backs off to every
/// <see cref="PauseTicksMax"/> ticks, and never gives up.
/// </summary>
internal sealed class PeerSearchBackoff
{
    public const int PauseTicksMax = 10;

    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    /// <summary>The pause grows by one tick after this many look-ups.</summary>
    private const int LookUpsPerStep = 10;

    private int _lookUps;
    private int _ticksLeft;

    /// <summary>Call once per <see cref="Tick"/>.</summary>
    public bool IsDue(bool isPeerMissing)
    {
        if (!isPeerMissing)
        {
            (_lookUps, _ticksLeft) = (0, 0);
            return false;
        }

        if (--_ticksLeft > 0)
        {
            return false;
        }

        _ticksLeft = 1 + (_lookUps / LookUpsPerStep);
        _lookUps += _ticksLeft < PauseTicksMax ? 1 : 0;
        return true;
    }
}
