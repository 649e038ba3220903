using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>
/// Grants membership leases on the meta group's leader, and declares members dead whose leases have expired. A
/// "verdict" is the committed decision that a member is dead.
/// </summary>
/// <remarks>
/// Renewals are not logged. The keeper grants a renewal only after a linearizable read, begun after the renewal
/// arrived, has shown that the <see cref="VerdictRecord"/> names this keeper. A successor first writes itself into the
/// record and counts every lease from then on, so all earlier grants expire before it declares anybody dead. Part of
/// the time before its election counts too, because its predecessor could confirm no read then.
/// <para>Every change is a compare-and-swap on the record's version, so a deposed keeper's verdict has no effect. The
/// keeper has no list of members. It declares a member dead only if another member names it as a suspect.</para>
/// <para><c>FailoverActor</c> makes all calls, so the class needs no locks. It passes each renewal to
/// <see cref="ReceiveRenewal"/>, starts the read that <see cref="BeginRead"/> asks for, and reports the result to
/// <see cref="ReadConfirmed"/> or <see cref="ReadRefused"/>. After an election it calls <see cref="Elected"/>, and
/// passes committed records to <see cref="Committed"/>. The successor's write then replaces its first read, so members
/// are answered one round trip after the election.</para>
/// </remarks>
/// <param name="self">The keeper's ID, which is random for each process.</param>
internal sealed class LeaseKeeper<TSender>(Guid self, Func<RequestId> newRequest)
{
    /// <summary>The most members that a keeper tracks at a time. Further members get no lease.</summary>
    public const int MembersMax = 4_096;

    private readonly Dictionary<MemberId, Arrived> lastRenewals = [];
    private readonly CutOffMembers cutOff = new();

    // The newest renewal of each member waits here for the next read, and moves to "reading" when that read begins.
    private Dictionary<MemberId, (TSender Sender, RenewalMessage Renewal)> waiting = [];
    private Dictionary<MemberId, (TSender Sender, RenewalMessage Renewal)> reading = [];
    private (long Number, MonotonicTime BegunAt)? read;
    private long reads;
    private MonotonicTime since;
    private long gapBeforeSince;
    private bool isTakingOver;
    private MonotonicTime? confirmedAt;
    private ReplaceVerdicts? proposed;

    // This keeper has proposed no later version of the record.
    private long usedVersion;

    // The renewals that had arrived when this keeper proposed itself after an election.
    private (long Version, List<Arrived> Renewals)? takeOver;

    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    private long GapMax => Links.Fit(FailoverTimes.KeeperGapMax, FailoverTimes.KeeperGapRoundTrips);

    public void ReceiveRenewal(TSender sender, RenewalMessage renewal, MonotonicTime now)
    {
        var member = MemberId.Read(renewal.Member);
        if (lastRenewals.Count >= MembersMax && !lastRenewals.ContainsKey(member))
        {
            ForgetExpired(now);
        }

        if (!cutOff.IsRefused(member, now) && (lastRenewals.Count < MembersMax || lastRenewals.ContainsKey(member)))
        {
            lastRenewals[member] = new Arrived(sender, renewal, now);
            waiting[member] = (sender, renewal);
        }
    }

    /// <summary>
    /// Call when this node has been elected leader of the meta group. The keeper queues the recent renewals again, and
    /// proposes itself as the keeper without reading first.
    /// </summary>
    /// <param name="known">The newest record at this node. If it is out of date, the proposal changes nothing.</param>
    /// <returns>A command to propose; null if there is none.</returns>
    public ReplaceVerdicts? Elected(VerdictRecord known, MonotonicTime now)
    {
        var recent = lastRenewals.Where(last => IsFresh(last.Key, now) && !cutOff.IsRefused(last.Key, now)).ToList();
        recent.ForEach(last => waiting[last.Key] = (last.Value.Sender, last.Value.Renewal));

        // An earlier proposal of the same version could have been committed before these renewals arrived.
        if (recent.Count == 0 || known.Keeper == self || known.Version < usedVersion)
        {
            return null;
        }

        // A read from before the election must not end the take-over.
        (reading, read) = ([], null);
        usedVersion = known.Version + 1;
        takeOver = (usedVersion, recent.ConvertAll(last => last.Value));
        return proposed = TakeOver(known);
    }

    /// <summary>Grants the renewals that arrived before <see cref="Elected"/>, once its proposal is committed. That
    /// shows what a read would: this keeper was in the record at an instant after they arrived.</summary>
    /// <param name="record">A committed record, which need not be the newest.</param>
    /// <param name="answers">Gets what is to be sent to the members.</param>
    public void Committed(
        VerdictRecord record, MonotonicTime now, List<(TSender To, RenewalAnswerMessage Answer)> answers)
    {
        if (takeOver is not var (version, renewals) || record.Version < version)
        {
            return;
        }

        takeOver = null;
        if (record.Version == version && record.Keeper == self)
        {
            List<HolderMessage> holders = [.. Holders(now)];
            answers.AddRange(renewals.Select(
                last => (last.Sender, Answer(MemberId.Read(last.Renewal.Member), last.Renewal, record, holders))));
        }
    }

    /// <returns>The number of a linearizable read of the meta group's state, which the caller must now start at the
    /// local replica. Null if no read is needed.</returns>
    public long? BeginRead(MonotonicTime now)
    {
        if (waiting.Count == 0 || now.Milliseconds - read?.BegunAt.Milliseconds < GapMax)
        {
            return null;
        }

        (reading, waiting, read) = (waiting, [], (++reads, now));
        return reads;
    }

    /// <summary>Call when a read was refused, because this node does not lead the meta group.</summary>
    public void ReadRefused(long number)
    {
        if (read?.Number == number)
        {
            (reading, read, confirmedAt) = ([], null, null);
        }
    }

    /// <summary>
    /// Call when a read has returned <paramref name="record"/>. If the record names this keeper, the read's renewals
    /// are answered. Otherwise the keeper proposes to take over.
    /// </summary>
    /// <param name="leaderGap">The <see cref="ReplicaStatus.LeaderGapMilliseconds"/> when the read began.</param>
    /// <param name="wall">The wall-clock time, in milliseconds since 1970.</param>
    /// <param name="answers">Gets what is to be sent to the members.</param>
    /// <returns>A command to propose; null if there is none.</returns>
    public ReplaceVerdicts? ReadConfirmed(
        long number, VerdictRecord record, long leaderGap, MonotonicTime now, long wall,
        List<(TSender To, RenewalAnswerMessage Answer)> answers)
    {
        if (read?.Number != number)
        {
            return null;
        }

        var renewals = reading;
        (reading, read) = ([], null);
        proposed = proposed?.Next.Version == record.Version + 1 ? proposed : null;
        usedVersion = Math.Max(usedVersion, record.Version + 1);
        if (record.Keeper != self)
        {
            var command = TakeOver(record);
            return proposed ??= command;
        }

        takeOver = null;
        if (!(now.Milliseconds - confirmedAt?.Milliseconds <= GapMax))
        {
            since = now;
            (gapBeforeSince, isTakingOver) = (isTakingOver ? leaderGap : 0, false);
        }

        confirmedAt = now;
        cutOff.ApplyVerdicts(record);
        List<HolderMessage> holders = [.. Holders(now)];
        List<RenewalMessage> granted = [];
        foreach (var (member, (sender, renewal)) in renewals)
        {
            // A member whose death has been proposed gets no answer, because that proposal may still be committed.
            if (record.VerdictOn(member) is not null || proposed?.Next.VerdictOn(member) is null)
            {
                var answer = Answer(member, renewal, record, holders);
                answers.Add((sender, answer));
                if (!answer.IsDead)
                {
                    granted.Add(renewal);
                }
            }
        }

        cutOff.RecordReports(
            granted, member => IsFresh(member, now) && record.VerdictOn(member) is null, IsOnReadOnlyNode, now);
        return proposed ??= NextChange(record, granted, now, wall);
    }

    private ReplaceVerdicts TakeOver(VerdictRecord record)
    {
        (confirmedAt, isTakingOver) = (null, true);
        return new ReplaceVerdicts(newRequest(), record with { Version = record.Version + 1, Keeper = self });
    }

    private static RenewalAnswerMessage Answer(
        MemberId member, RenewalMessage renewal, VerdictRecord record, List<HolderMessage> holders)
    {
        var answer =
            new RenewalAnswerMessage { Member = renewal.Member, Number = renewal.Number, SentAtMs = renewal.SentAtMs };
        if (record.VerdictOn(member) is { } verdict)
        {
            answer.IsDead = true;
            answer.Verdicts.Add(verdict.ToMessage());
        }
        else if (renewal.HasKnown && renewal.Known < record.Forgotten)
        {
            // The member has missed verdicts that are no longer kept, and one of them may have declared it dead.
            answer.IsDead = true;
        }
        else
        {
            var known = renewal.HasKnown ? renewal.Known : record.Settled;
            (answer.Newest, answer.Settled) = (record.Newest, record.Settled);
            answer.Verdicts.Add(record.Latest.Where(later => later.Number > known).Select(later => later.ToMessage()));
            answer.Holders.Add(holders);
        }

        return answer;
    }

    private ReplaceVerdicts? NextChange(
        VerdictRecord record, List<RenewalMessage> granted, MonotonicTime now, long wall)
    {
        var verdicts = record.Latest;
        foreach (var suspect in granted.SelectMany(renewal => renewal.Suspects))
        {
            var member = MemberId.Read(suspect.Member);
            var (heardAt, timeout) =
                lastRenewals.TryGetValue(member, out var last) ? (last.At, last.Timeout) : (since, suspect.TimeoutMs);
            var countedFrom = since.Milliseconds - FailoverTimes.CountedOfGap(gapBeforeSince, timeout);
            var silence = now.Milliseconds - Math.Max(heardAt.Milliseconds, countedFrom);

            // One change replaces at most half of the kept verdicts, so that no live member misses one.
            if (silence >= timeout && verdicts.All(verdict => verdict.Member != member)
                && verdicts.Length - record.Latest.Length < VerdictRecord.VerdictsMax / 2)
            {
                var number = record.Forgotten + verdicts.Length + 1;
                verdicts = verdicts.Add(
                    new Verdict(number, member, suspect.Address, wall, cutOff.IsRefused(member, now), silence));
            }
        }

        var settled = granted.Select(renewal => Math.Min(renewal.Settled, record.Newest)).Append(record.Settled).Max();
        return verdicts == record.Latest && settled == record.Settled ? null : new ReplaceVerdicts(
            newRequest(),
            new VerdictRecord(record.Version + 1, self, settled, [.. verdicts.TakeLast(VerdictRecord.VerdictsMax)]));
    }

    private IEnumerable<HolderMessage> Holders(MonotonicTime now) => lastRenewals
        .Where(member => IsFresh(member.Key, now))
        .Select(member => new HolderMessage { Member = member.Key.Write(), TimeoutMs = member.Value.Timeout });

    private bool IsOnReadOnlyNode(MemberId member) =>
        lastRenewals.TryGetValue(member, out var last) && last.Sender is NodeName node && Links.ReadOnly.Contains(node);

    private bool IsFresh(MemberId member, MonotonicTime now) =>
        lastRenewals.TryGetValue(member, out var last)
            && now.Milliseconds - last.At.Milliseconds <= FailoverTimes.RenewalFreshFor;

    /// <summary>Forgets the members whose leases have long run out.</summary>
    private void ForgetExpired(MonotonicTime now)
    {
        foreach (var (member, last) in lastRenewals)
        {
            if (now.Milliseconds - last.At.Milliseconds > FailoverTimes.TimeoutMax)
            {
                lastRenewals.Remove(member);
            }
        }
    }

    /// <summary>A member's newest renewal.</summary>
    private sealed record Arrived(TSender Sender, RenewalMessage Renewal, MonotonicTime At)
    {
        public long Timeout => Renewal.TimeoutMs;
    }
}
