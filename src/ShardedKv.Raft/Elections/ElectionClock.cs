namespace ShardedKv.Raft.Elections;

/// <summary>
/// Counts down the election timeout. Each timeout is drawn at random, so that split votes are rare and do not repeat
/// (Raft §5.2).
/// </summary>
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

    /// <summary>
    /// Whether each timeout is extended by twice the longest election timeout, so that all other replicas can campaign
    /// first.
    /// </summary>
    public bool DelaysCampaign { get; set; }

    public void Restart() =>
        _ticksLeft = _random.Next(_options.ElectionTicksMin, _options.ElectionTicksMax + 1)
            + (DelaysCampaign ? 2 * _options.ElectionTicksMax : 0);

    /// <returns>True if the timeout has expired, in which case a new one starts.</returns>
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
