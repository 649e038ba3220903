using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Collections;

/// <summary>Decides when a node may read linearizable lookups from its own replicas.</summary>
/// <remarks>In a round, the node's replica of each group confirms with its leader that it is current. A lookup is read
/// only after a round that began after it arrived, so all lookups that arrive during one round share the next. After a
/// slow or a refused round, lookups go to the leaders until a round is fast again.</remarks>
internal sealed class LookupRounds<TLookup>
{
    public const long SlowMilliseconds = 250;

    /// <summary>A round is abandoned after this time, because a replica that stops never answers.</summary>
    private const long LostMilliseconds = 1_000;

    private List<TLookup> _queued = [];
    private LookupRound<TLookup>? _running;

    /// <summary>Whether it is worth waiting for a round.</summary>
    public bool IsFast { get; set; }

    /// <summary>Queues a lookup for the next round. A running one began before it arrived, so it cannot confirm it.
    /// </summary>
    public void Add(TLookup lookup) => _queued.Add(lookup);

    /// <summary>Begins a round for the queued lookups. Without any, it only measures how fast a round is.</summary>
    /// <param name="lost">The lookups of a round that was abandoned. They have to go to the leaders.</param>
    /// <returns>Null if another round is running.</returns>
    public LookupRound<TLookup>? Begin(Configuration configuration, MonotonicTime now, out List<TLookup>? lost)
    {
        var isLost = now.Milliseconds - _running?.BeganAt.Milliseconds > LostMilliseconds;
        lost = isLost && !_running!.HasEnded ? _running.Lookups : null;
        if (_running is not null && !isLost)
        {
            return null;
        }

        (_running, _queued) = (new(configuration, _queued, now), []);
        return _running;
    }

    /// <summary>Counts the confirmation of one group's replica.</summary>
    /// <returns>True for the last one. The round's lookups may then be read, from snapshots that are taken now or
    /// later.</returns>
    public bool Confirm(LookupRound<TLookup> round, MonotonicTime now) =>
        ++round.Confirmed == round.Groups.Length
            && End(round, now.Milliseconds - round.BeganAt.Milliseconds < SlowMilliseconds);

    /// <summary>A replica is missing, or cannot confirm that it is current.</summary>
    /// <returns>True if that has ended the round. Its lookups then have to go to the leaders.</returns>
    public bool Refuse(LookupRound<TLookup> round) => End(round, isFast: false);

    /// <summary>Lets the next round begin. To be called when the last lookup of a round that has ended is being read.
    /// An earlier round would cost as many messages for fewer lookups, which would then wait for threads
    /// anyway.</summary>
    /// <returns>Whether lookups wait for the next round.</returns>
    public bool Retire(LookupRound<TLookup> round)
    {
        _running = _running == round ? null : _running;
        return _running is null && _queued.Count > 0;
    }

    private bool End(LookupRound<TLookup> round, bool isFast)
    {
        if (_running != round || round.HasEnded)
        {
            return false;
        }

        (round.HasEnded, IsFast) = (true, isFast);
        return true;
    }
}

/// <summary>One round of <see cref="LookupRounds{TLookup}"/>.</summary>
internal sealed class LookupRound<TLookup>(Configuration configuration, List<TLookup> lookups, MonotonicTime beganAt)
{
    /// <summary>Their replicas have to confirm the round, and only their snapshots may be read.</summary>
    public GroupId[] Groups { get; } = [.. configuration.Shards.Select(static shard => shard.Group).Distinct()];

    public List<TLookup> Lookups => lookups;

    public MonotonicTime BeganAt => beganAt;

    public int Confirmed { get; set; }

    public bool HasEnded { get; set; }
}
