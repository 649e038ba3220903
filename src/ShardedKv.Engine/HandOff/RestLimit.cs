using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Throttles background work by following each piece of it with a pause that is a multiple of the piece's
/// duration. The busier the machine is, the longer both become.</summary>
internal sealed class RestLimit
{
    // The longest pause, in milliseconds. A piece that took very long was delayed by something other than load.
    private const long PauseMillisecondsMax = 1_000;

    private MonotonicTime until;

    public bool Allows(MonotonicTime now) => now >= until;

    public void PauseAfter(TimeSpan piece, int times, MonotonicTime now)
    {
        var from = now > until ? now : until;
        until = new(from.Milliseconds + Math.Min(PauseMillisecondsMax, (long)piece.TotalMilliseconds * times));
    }
}
