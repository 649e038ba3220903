using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Failover;

/// <summary>
/// Chooses which member to evict when all members reach the store, but some cannot reach each other. Akka.Cluster can
/// neither deliver their messages nor change its membership until one end of each broken link is gone.
/// </summary>
/// <remarks>
/// The keeper refuses the renewals of the member with the most broken links, which is then declared dead like any other
/// member whose lease has expired. One member is chosen at a time.
/// </remarks>
internal sealed class CutOffMembers
{
    /// <summary>If the member has not been declared dead within this time, it may renew its lease again.</summary>
    private const long RefusalMillisecondsMax = FailoverTimes.TimeoutMax + 10_000;

    private readonly Dictionary<(MemberId From, MemberId To), (MonotonicTime First, MonotonicTime Last)> broken = [];
    private (MemberId Member, MonotonicTime Since)? refused;

    public bool IsRefused(MemberId member, MonotonicTime now) =>
        refused is var (chosen, since) && chosen == member
            && now.Milliseconds - since.Milliseconds < RefusalMillisecondsMax;

    /// <summary>Stops refusing a member once it has been declared dead, so that its next renewal tells it so.</summary>
    public void ApplyVerdicts(VerdictRecord record) =>
        refused = refused is var (member, _) && record.VerdictOn(member) is null ? refused : null;

    /// <summary>
    /// Records the broken links that these renewals report, and chooses a member if a link has been broken for
    /// <see cref="FailoverTimes.CutOffReportWindow"/>.
    /// </summary>
    /// <param name="isHolder">Whether a member is renewing its lease.</param>
    /// <param name="isReadOnly">Whether a member is on a read-only node. Such members are evicted first.</param>
    public void RecordReports(
        List<RenewalMessage> granted, Func<MemberId, bool> isHolder, Func<MemberId, bool> isReadOnly, MonotonicTime now)
    {
        foreach (var renewal in granted)
        {
            foreach (var suspect in renewal.Suspects.Where(suspect => suspect.IsCutOff))
            {
                var link = (MemberId.Read(renewal.Member), MemberId.Read(suspect.Member));
                broken[link] = (broken.TryGetValue(link, out var reports) ? reports.First : now, now);
            }
        }

        foreach (var (link, reports) in broken)
        {
            if (now.Milliseconds - reports.Last.Milliseconds > FailoverTimes.RenewalFreshFor || !isHolder(link.From)
                || !isHolder(link.To))
            {
                broken.Remove(link);
            }
        }

        if (!(refused is var (member, _) && IsRefused(member, now))
            && broken.Values.Any(
                reports => now.Milliseconds - reports.First.Milliseconds >= FailoverTimes.CutOffReportWindow))
        {
            var ends = broken.Keys.SelectMany(link => new[] { link.From, link.To }).CountBy(end => end);
            refused = (ends.MaxBy(end => (isReadOnly(end.Key), end.Value, end.Key.Value)).Key, now);
        }
    }
}
