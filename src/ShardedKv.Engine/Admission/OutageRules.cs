using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Tells <see cref="RequestAdmission{TClient}"/> which requests would wait for one of the
/// <see cref="SilentGroups"/>, so that an outage stays in its group.</summary>
/// <remarks>Admission may refuse or hold back every request for a silent group, and then none would find out that the
/// group is back. So the group is probed for as long as requests for it arrive or wait.</remarks>
internal sealed class OutageRules<TClient>(RouterOptions options, RoutingView routes, ShardCaller<TClient> caller)
{
    private readonly HashSet<GroupId> _probed = [];

    /// <returns>A silent group that the request needs, or null. Any replica can answer an eventual read.</returns>
    public GroupId? SilentGroupOf(KvRequest request)
    {
        if (caller.Silent.Any && request.ReadAt is not ReadTier.EventualTier)
        {
            foreach (var group in RequestGroups.Of(request, routes))
            {
                if (caller.Silent.Contains(group))
                {
                    return group;
                }
            }
        }

        return null;
    }

    /// <summary>Finds a silent group without which a request of several groups cannot succeed. If it began now, a
    /// transaction would keep the other groups' keys locked until its deadline, and a scan would keep their rows.
    /// </summary>
    public GroupId? BlockerOf(KvRequest request) =>
        request is Scan or Lookup or Transaction && SilentGroups.NeedsLeader(request)
            && SilentGroupOf(request) is { } group
        && RequestGroups.Only(request, routes) is null
            ? group
            : null;

    /// <summary>Whether a request in the router, or a part of one, is waiting for a silent group now.</summary>
    public bool IsStuck(PendingRequest<TClient> request) => request.IsStarted
        ? request.Attempts > 0 && caller.Silent.Contains(request.Group) && SilentGroups.NeedsLeader(request.Request)
        : SilentGroupOf(request.Request) is not null;

    /// <returns>The reply for a request that is shed, if an outage is the cause; null if overload may be.</returns>
    public Unavailable? RefusalOf(KvRequest request) =>
        SilentGroupOf(request) is { } group && caller.Silent.HasFailed(group)
            ? new($"no leader answers for {routes.Describe(group)}, and too many requests are waiting; "
                + "this attempt did nothing")
            : null;

    /// <summary>Asks a silent group whether it has a leader again, unless that question is under way.</summary>
    public void Probe(GroupId group, MonotonicTime now)
    {
        if (_probed.Add(group))
        {
            var shard = routes.Configuration.Shards.First(assignment => assignment.Group == group);
            var deadline = now.Milliseconds + (long)options.ScanTimeout.TotalMilliseconds;
            caller.Call(new ProbeShard(KeyRange.All, shard.Range), deadline, (_, _) => _probed.Remove(group), now);
        }
    }
}
