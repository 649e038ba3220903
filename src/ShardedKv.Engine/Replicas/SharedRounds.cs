using ShardedKv.Engine.Network;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Replicas;

/// <summary>A replica on this node believes that it leads its group in this term, with these members.</summary>
internal readonly record struct LeadClaim(GroupId Group, ReplicaId Leader, Term Term, Membership Members)
{
    /// <summary>Whether the leader and this one voter are a majority in the leader's term.</summary>
    public bool IsConfirmedBy(TermCheck other)
    {
        var leader = Leader;
        return other.Term == Term && Members.IsQuorum(voter => voter == leader || voter == other.Voter);
    }
}

/// <summary>Asks a voter whether it is still in this term. The voter confirms that by sending the check back.</summary>
internal readonly record struct TermCheck(GroupId Group, ReplicaId Voter, Term Term);

/// <summary>Confirms the reads of all groups that a node leads, with one message to each other node.</summary>
/// <remarks>
/// This is Raft's ReadIndex without any replica's actor being involved. The value is read first, under the leader's
/// <see cref="ReadPermit"/>. It is returned once a majority has confirmed, in a round that began after the read, that
/// it is still in the leader's term. No later leader can then have existed when the permit was taken. Voters answer
/// from their own permits, which they publish before they vote. A read that is not confirmed goes to its replica.
/// <para>A read from another voter's node carries that voter's term, which was taken after the read began. If that
/// completes a majority, no later leader existed when the read began, and the read needs no round.</para>
/// </remarks>
/// <param name="firstRound">Random, so that an answer to an earlier process matches no round.</param>
internal sealed class SharedRounds<TRead>(long firstRound)
{
    /// <summary>The maximum memory for all reads that wait here, including their values.</summary>
    public const int BytesMax = 4 << 20;

    /// <summary>A round that takes longer has lost a message or a majority. The replicas deal with both.</summary>
    public const long RoundMillisecondsMax = 250;

    /// <summary>New reads are batched until the last round has its first answer, but no longer than this, because that
    /// round may have gone only to nodes that are down.</summary>
    public const long BatchingMillisecondsMax = 10;

    private const int BytesPerRead = 256;
    private const double RoundTripsPerRoundMax = 1.5;

    private readonly List<Round> rounds = [];
    private Dictionary<GroupId, Claimed> waiting = [];
    private long lastRound = firstRound;
    private MonotonicTime? batchingSince;
    private int bytes;

    /// <summary>The reads that need no round.</summary>
    private ReadList? ready;

    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    /// <param name="valueBytes">The size of the value that was read.</param>
    /// <param name="sender">The group's replica on the node that has sent the read, if there is one.</param>
    /// <returns>False if the read has to go to its replica.</returns>
    public bool TryAdd(in LeadClaim claim, TRead read, int valueBytes, TermCheck? sender = null)
    {
        var size = BytesPerRead + valueBytes;
        if (bytes + size > BytesMax || (waiting.TryGetValue(claim.Group, out var claimed) && claimed.Claim != claim))
        {
            return false;
        }

        var list = sender is { } voter && claim.IsConfirmedBy(voter)
            ? ready ??= new()
            : claimed ?? (waiting[claim.Group] = new Claimed(claim));
        list.Reads.Add(read);
        list.Bytes += size;
        bytes += size;
        return true;
    }

    /// <returns>The reads that may be shown without a round; null if there are none.</returns>
    public List<TRead>? TakeReady()
    {
        var taken = ready;
        (ready, bytes) = (null, bytes - (taken?.Bytes ?? 0));
        return taken?.Reads;
    }

    /// <summary>Begins a round for the reads that wait, if it is time for one.</summary>
    /// <returns>The round's number and its questions; null if no round begins.</returns>
    public (long Round, List<TermCheck> Questions)? Begin(MonotonicTime now)
    {
        if (waiting.Count == 0 || now.Milliseconds - batchingSince?.Milliseconds < BatchingMillisecondsMax)
        {
            return null;
        }

        var questions = new List<TermCheck>(2 * waiting.Count);
        foreach (var (group, leader, term, members) in waiting.Values.Select(static claimed => claimed.Claim))
        {
            foreach (var member in members.Members)
            {
                if (member != leader && members.HasVoter(member))
                {
                    questions.Add(new TermCheck(group, member, term));
                }
            }
        }

        rounds.Add(new Round(++lastRound, now, waiting));
        (waiting, batchingSince) = ([], now);
        return (lastRound, questions);
    }

    /// <param name="agreed">The checks that one node has confirmed.</param>
    /// <param name="confirmed">Receives the reads whose values may now be returned.</param>
    public void Answered(long number, IReadOnlyList<TermCheck> agreed, List<TRead> confirmed)
    {
        batchingSince = number == lastRound ? null : batchingSince;
        if (rounds.Find(round => round.Number == number) is not { } round)
        {
            return;
        }

        foreach (var check in agreed)
        {
            if (round.Groups.TryGetValue(check.Group, out var claimed) && claimed.Claim.Term == check.Term)
            {
                claimed.Agreed.Add(check.Voter);
                if (claimed.Claim.Members.IsQuorum(claimed.Agreed.Contains))
                {
                    round.Groups.Remove(check.Group);
                    End(claimed, confirmed);
                }
            }
        }

        if (round.Groups.Count == 0)
        {
            rounds.Remove(round);
        }
    }

    /// <summary>Abandons the rounds that have timed out.</summary>
    /// <param name="unconfirmed">Receives their reads, which must go to their replicas.</param>
    public void AbandonTimedOut(MonotonicTime now, List<TRead> unconfirmed)
    {
        var roundMax = Links.Fit(RoundMillisecondsMax, RoundTripsPerRoundMax);
        while (rounds is [var oldest, ..] && now.Milliseconds - oldest.BegunAt.Milliseconds >= roundMax)
        {
            rounds.RemoveAt(0);
            foreach (var claimed in oldest.Groups.Values)
            {
                End(claimed, unconfirmed);
            }
        }
    }

    private void End(Claimed claimed, List<TRead> reads)
    {
        reads.AddRange(claimed.Reads);
        bytes -= claimed.Bytes;
    }

    private sealed record Round(long Number, MonotonicTime BegunAt, Dictionary<GroupId, Claimed> Groups);

    private class ReadList
    {
        public List<TRead> Reads { get; } = [];

        public int Bytes { get; set; }
    }

    private sealed class Claimed(LeadClaim claim) : ReadList
    {
        public LeadClaim Claim => claim;

        public List<ReplicaId> Agreed { get; } = [claim.Leader];
    }
}
