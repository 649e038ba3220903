using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>Another member of Akka.Cluster, as this one sees it.</summary>
/// <param name="IsReachable">Whether this member's own failure detector considers it reachable.</param>
internal readonly record struct FellowMember(MemberId Id, string Address, bool IsReachable);

/// <summary>
/// Decides which other members this member reports to the keeper as suspects. The keeper may then stop renewing a
/// suspect's lease, but it declares nobody dead before that lease has expired.
/// </summary>
/// <param name="unreachableAfter">How long a member must be unreachable before it is reported as cut off, in
/// milliseconds.</param>
internal sealed class MemberSuspects(long unreachableAfter, Queue<MemberLeaseEvent> news)
{
    /// <summary>Another member should have obtained a lease within this many of our renewals, about a minute.</summary>
    private const int LeaselessRenewalsMax = 300;

    private Dictionary<MemberId, (long? Timeout, MonotonicTime? UnreachableSince, int Leaseless)> known = [];
    private Dictionary<MemberId, long> holders = [];

    public void SetHolders(IEnumerable<HolderMessage> renewing) =>
        holders = renewing.ToDictionary(holder => MemberId.Read(holder.Member), holder => holder.TimeoutMs);

    /// <summary>Returns the suspects for the next renewal.</summary>
    /// <param name="isLenient">Whether this member has no lease, or recently had none.</param>
    public List<SuspectMessage> SelectSuspects(IReadOnlyList<FellowMember> fellows, bool isLenient, MonotonicTime now)
    {
        var (before, suspects) = (known, new List<SuspectMessage>());
        known = [];
        foreach (var (id, address, isReachable) in fellows)
        {
            var (timeout, unreachableSince, leaseless) = before.GetValueOrDefault(id);
            timeout = holders.TryGetValue(id, out var named) ? named : timeout;
            unreachableSince = isReachable ? null : unreachableSince ?? now;
            if (timeout is null && isReachable && !isLenient && ++leaseless == LeaselessRenewalsMax)
            {
                news.Enqueue(new MemberLeaseEvent.Leaseless(address));
            }

            known[id] = (timeout, unreachableSince, leaseless);

            // A member that was never seen with a lease may still be starting.
            var isSilent = timeout is not null && !holders.ContainsKey(id) && !(isLenient && isReachable);
            var isCutOff = now.Milliseconds - unreachableSince?.Milliseconds >= unreachableAfter;
            if (isSilent || isCutOff)
            {
                suspects.Add(new SuspectMessage
                {
                    Member = id.Write(),
                    Address = address,
                    TimeoutMs = timeout ?? FailoverTimes.TimeoutMax,
                    IsCutOff = isCutOff,
                });
            }
        }

        return suspects;
    }
}
