using System.Collections.Immutable;
using ShardedKv.Raft.Elections;
using ShardedKv.Raft.Leading;
using ShardedKv.Raft.Log;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Persistence;
using ShardedKv.Raft.Quiescence;
using ShardedKv.Raft.Reads;
using ShardedKv.Raft.Replication;

namespace ShardedKv.Raft;

/// <summary>
/// Holds the state that all components of a <see cref="Replica"/> share, and the transitions that must update several
/// parts of it together.
/// </summary>
/// <remarks>
/// Change the log only through <see cref="Append"/>, <see cref="TruncateFrom"/>, <see cref="CompactLog"/> and
/// <see cref="ResetLog"/>, which keep <see cref="Log"/>, <see cref="Members"/> and <see cref="Disk"/> consistent. No
/// entry has a newer term than <see cref="Term"/>, and no entry at or below the commit index is ever truncated.
/// </remarks>
internal sealed class ReplicaState
{
    public ReplicaState(ReplicaOptions options, RecoveredState recovered, ulong seed)
    {
        Options = options;
        HardState = recovered.HardState;
        Log = new ReplicaLog(recovered.LogStart, recovered.Entries);
        Members = new MembershipLog(recovered.LogStart.Index, recovered.Membership);
        foreach (var entry in recovered.Entries)
        {
            Members.Append(entry);
        }

        Invariant.Holds(Log.Last.Term <= HardState.Term, "no recovered entry is newer than the recovered term");
        Invariant.Holds(
            recovered.Applied >= recovered.LogStart.Index && recovered.Applied <= Log.LastIndex,
            "what is applied lies within the recovered log");

        Disk = new PersistTracker(Log.LastIndex);
        ElectionClock = new ElectionClock(options, new SeededRandom(seed));
        Cursor = new CommitCursor(recovered.Applied, handOutMax: 16 * options.AppendEntriesMax);
        Outbox = new MessageOutbox(options.Self);
        Contact = new LeaderContact(options.ElectionTicksMin, options.Lease);
        Sleep = new Sleep(options.QuiescentTicksMax);
        LeaderProbe = new LeaderProbe(options.HeartbeatTicks);

        // The shift keeps the first number below half of the positive range, so counting up cannot overflow.
        var firstRequest = (long)(new SeededRandom(~seed).NextUInt64() >> 2);
        Forwarded = new ForwardedReads(
            options.PendingReadsMax, options.HeartbeatTicks, options.ElectionTicksMax, firstRequest);
    }

    public ReplicaOptions Options { get; }

    public ReplicaId Self => Options.Self;

    public ReplicaLog Log { get; }

    public MembershipLog Members { get; }

    public PersistTracker Disk { get; }

    public CommitCursor Cursor { get; }

    public MessageOutbox Outbox { get; }

    public ElectionClock ElectionClock { get; }

    public LeaderContact Contact { get; }

    public LeaderSilence Silence { get; } = new();

    public Sleep Sleep { get; }

    /// <summary>See <see cref="Replica.AllowSleep"/>.</summary>
    public bool MaySleep { get; set; } = true;

    /// <summary>See <see cref="Replica.SetReadOnlyLearners"/>.</summary>
    public ImmutableArray<ReplicaId> ReadOnlyLearners { get; set; } = [];

    /// <summary>
    /// The probe that asks whether the leader is alive. It is active only while a follower waits to hear from a leader
    /// that may be asleep.
    /// </summary>
    public LeaderProbe LeaderProbe { get; }

    /// <summary>
    /// The reads that wait for the leader's read index. There are none while this replica leads or knows no leader.
    /// </summary>
    public ForwardedReads Forwarded { get; }

    public HardState HardState { get; private set; }

    public Term Term => HardState.Term;

    public ReplicaRole Role { get; set; } = ReplicaRole.Follower;

    /// <summary>The leader of the current term, or null if it is unknown.</summary>
    public ReplicaId? Leader { get; private set; }

    /// <summary>
    /// The votes of the current campaign. It is null unless the replica is a pre-candidate or a candidate.
    /// </summary>
    public VoteTally? Candidacy { get; set; }

    /// <summary>The leader's state. It is null unless the replica leads.</summary>
    public Leadership? Leadership { get; set; }

    /// <summary>The number of ticks that the replica has received while awake.</summary>
    public long Ticks { get; set; }

    /// <summary>The time of the last tick.</summary>
    public MonotonicTime Now { get; set; }

    /// <summary>
    /// Whether this replica refuses to help elect another leader, because it leads or has recently heard from a leader.
    /// </summary>
    public bool ProtectsLeader => Role == ReplicaRole.Leader || Contact.Protects(Ticks, Now);

    /// <summary>
    /// Whether an entry of the current term is committed. Until then, a new leader does not know which entries are
    /// committed (Raft §8; thesis §6.4, step 1).
    /// </summary>
    public bool HasCommittedInTerm => Log.TermAt(Cursor.Commit) == Term;

    /// <summary>See <see cref="Replica.IsJoining"/>.</summary>
    public bool IsJoining => !Members.Current.HasVoter(Self)
        && !(Cursor.Applied >= Log.Start.Index && Members.At(Cursor.Applied).HasMember(Self));

    /// <summary>See <see cref="Replica.DurableCommit"/>.</summary>
    public LogPosition DurableCommit =>
        LogIndex.Min(Cursor.Commit, Disk.Persisted) is var index && Log.TermAt(index) is { } term
            ? new LogPosition(index, term)
            : Log.Start;

    /// <summary>
    /// Whether the replica is a read-only learner. The log decides who votes, so a voter is never read-only, even if
    /// the caller has listed it.
    /// </summary>
    public bool IsReadOnly(ReplicaId replica) =>
        ReadOnlyLearners.Contains(replica) && !Members.Current.HasVoter(replica);

    public void SetHardState(HardState next)
    {
        Invariant.Holds(next.Term >= Term, "a term never falls");
        Invariant.Holds(next.Term > Term || HardState.VotedFor is null, "a vote is never taken back within its term");
        HardState = next;
        Disk.ChangeHardState();
    }

    /// <summary>
    /// Records the leader of the current term, or null if it is unknown. If the leader changes, reads that were
    /// forwarded to the previous one fail.
    /// </summary>
    public void SetLeader(ReplicaId? leader)
    {
        if (leader != Leader)
        {
            Forwarded.FailAll(Outbox.FailedReads);
            LeaderProbe.End();
            Leader = leader;
        }
    }

    /// <summary>
    /// Makes the replica a follower in the current term. It discards any campaign or leader's state, and fails the
    /// reads that it had accepted as leader.
    /// </summary>
    public void BecomeFollower(ReplicaId? leader)
    {
        if (Role != ReplicaRole.Follower)
        {
            ElectionClock.Restart();
        }

        if (Role == ReplicaRole.Leader)
        {
            Silence.Reset();
        }

        Leadership?.Reads.FailAll(Outbox.FailedReads);
        Role = ReplicaRole.Follower;
        SetLeader(leader);
        Candidacy = null;
        Leadership = null;
    }

    /// <summary>
    /// Wakes the replica if it sleeps. A leader resumes its heartbeats, and a follower asks its leader for one.
    /// </summary>
    /// <param name="suspects">True if the leader's node may have failed, so this replica may help elect another as soon
    /// as its lease promise allows. If false, it gives the leader the shortest election timeout to reply, so that a
    /// replica that wakes early cannot depose a live leader.</param>
    public void Wake(bool suspects)
    {
        if (!Sleep.End())
        {
            return;
        }

        if (Leadership is { } leadership)
        {
            leadership.Wake();
            return;
        }

        ElectionClock.Restart();
        LeaderProbe.Begin();
        if (suspects)
        {
            Contact.Suspect();
        }
        else
        {
            Contact.Heard(Ticks);
        }
    }

    /// <summary>Appends an entry to the log. A membership entry takes effect immediately (Raft §6).</summary>
    public void Append(Entry entry)
    {
        Members.Append(entry);
        Log.Append(entry);
    }

    public void TruncateFrom(LogIndex first)
    {
        Invariant.Holds(first > Cursor.Commit, "a committed entry is never overwritten");
        Log.TruncateFrom(first);
        Members.TruncateFrom(first);
        Disk.Truncate(first);
    }

    /// <summary>
    /// Discards the entries up to <paramref name="last"/>, which the store holds. Installing a snapshot also calls
    /// this, even if the replica was elected leader during the installation.
    /// </summary>
    public void CompactLog(LogIndex last)
    {
        Log.CompactTo(last);
        Members.StartAt(last);
        Disk.Compact(last);
        Leadership?.Compacted();
    }

    /// <summary>Empties the log, which then continues after <paramref name="start"/>.</summary>
    public void ResetLog(LogPosition start, Membership membership)
    {
        Invariant.Holds(start.Term <= Term, "a snapshot is not newer than the term");
        Log.Reset(start);
        Members.Reset(start.Index, membership);
        Disk.Reset(start.Index);
    }
}
