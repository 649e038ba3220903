using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>Another member of Akka.Cluster, as this one sees it.</summary>
/// <param name="IsReachable">By this member's own failure detector.</param>
internal readonly record struct FellowMember(MemberId Id, string Address, bool IsReachable);

/// <summary>Decides which of the other members this one names to the keeper. The keeper may then stop renewing
/// a suspect's lease, but it declares nobody dead before that lease has run out.</summary>
/// <param name="unreachableAfter">In milliseconds.</param>
internal sealed class MemberSuspects(long unreachableAfter, Queue<MemberNews> news)
{
    /// <summary>The renewals of this member, about a minute's worth, in which another one should have got a lease.
    /// </summary>
    private const int LeaselessRenewalsMax = 300;

    private Dictionary<MemberId, (long? Timeout, MonotonicTime? UnreachableSince, int Leaseless)> known = [];
    private Dictionary<MemberId, long> holders = [];

    public void HoldersAre(IEnumerable<HolderMessage> renewing) =>
        holders = renewing.ToDictionary(holder => MemberId.Read(holder.Member), holder => holder.TimeoutMs);

    /// <param name="isLenient">This member has had trouble with its own lease lately.</param>
    public List<SuspectMessage> Among(IReadOnlyList<FellowMember> fellows, bool isLenient, MonotonicTime now)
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
                news.Enqueue(new MemberNews.Leaseless(address));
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
