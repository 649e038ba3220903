namespace ShardedKv.Raft.Elections;

/// <summary>The randomized election timeout. Raft §5.2: drawn again each time, so that split votes are rare and end.</summary>
internal sealed class ElectionClock
{
    private readonly ReplicaOptions _options;
    private readonly SeededRandom _random;
    private int _ticksLeft;

    public ElectionClock(ReplicaOptions options, SeededRandom random)
    {
        _options = options;
        _random = random;
        Restart();
    }

    /// <summary>Two more of the longest timeouts pass before this replica stands for election, so that all others can before it.</summary>
    public bool StandsLast { get; set; }

    public void Restart() =>
        _ticksLeft = _random.Next(_options.ElectionTicksMin, _options.ElectionTicksMax + 1) + (StandsLast ? 2 * _options.ElectionTicksMax : 0);

    /// <returns>True when the timeout has passed; it then runs again.</returns>
    public bool Tick()
    {
        if (--_ticksLeft > 0)
        {
            return false;
        }

        Restart();
        return true;
    }
}
