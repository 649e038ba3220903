namespace ShardedKv.Raft.Elections;

/// <summary>
/// Measures how long this replica has neither led nor heard from a leader. The result never exceeds the true time.
/// </summary>
/// <remarks>
/// Every read that a leader confirmed was acknowledged by at least one replica that later voted for its successor.
/// During the shortest silence among those voters, no earlier leader can therefore have started a read that it could
/// confirm. Only ticks carry the time, so the measurement starts at the first tick after a contact or a restart.
/// </remarks>
internal sealed class LeaderSilence
{
    private MonotonicTime? _since;

    /// <summary>
    /// Whether this replica's votes include the silence. Builds that predate version 4 of the message format reject
    /// such votes.
    /// </summary>
    public bool IsReported { get; set; }

    public long Milliseconds { get; private set; }

    public void Reset() => (_since, Milliseconds) = (null, 0);

    public void Ticked(MonotonicTime now) => Milliseconds = now.Milliseconds - (_since ??= now).Milliseconds;
}
