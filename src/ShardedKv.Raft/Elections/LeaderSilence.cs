namespace ShardedKv.Raft.Elections;

/// <summary>How long this replica has neither led nor heard a leader. It never says more than the true time.</summary>
/// <remarks>Every read that a leader has confirmed was acknowledged by one of its successor's voters. So the shortest
/// silence of those voters is a time in which no earlier leader began a read that it could confirm. Inputs other than
/// ticks carry no time, so the silence runs from the first tick after a contact, or after a restart.</remarks>
internal sealed class LeaderSilence
{
    private MonotonicTime? _since;

    /// <summary>Whether votes carry the silence. Builds before version 4 of the message format refuse those.</summary>
    public bool IsReported { get; set; }

    public long Milliseconds { get; private set; }

    public void End() => (_since, Milliseconds) = (null, 0);

    public void Ticked(MonotonicTime now) => Milliseconds = now.Milliseconds - (_since ??= now).Milliseconds;
}
