using Akka.Actor;
using Akka.Coordination;
using Akka.Event;
using ShardedKv.Actors.Failover;

namespace ShardedKv.Cluster.Failover;

/// <summary>A lease that is held for as long as this member has its membership lease. Through it, Akka's shards and
/// singletons stop when the member may be replaced.</summary>
/// <remarks>It does not exclude other members, and need not: Akka.Cluster starts a shard or a singleton elsewhere only
/// after a hand-over, or after its member was removed.</remarks>
internal sealed class MembershipLease(LeaseSettings settings, ExtendedActorSystem system) : Lease(settings)
{
    private readonly SystemMember _member = SystemMember.Get(system);
    private readonly Lock _gate = new();
    private Guid? _generation;
    private int _releases;

    public override Task<bool> Acquire() => Acquire(null);

    public override Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        var acquired = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = AcquireAsync(acquired, Volatile.Read(ref _releases), leaseLostCallback);
        return acquired.Task;
    }

    public override Task<bool> Release()
    {
        lock (_gate)
        {
            (_generation, _releases) = (null, _releases + 1);
            _member.Unwatch(this);
        }

        return Task.FromResult(true);
    }

    public override bool CheckLease()
    {
        lock (_gate)
        {
            return _generation is { } held && _member.Holds(held);
        }
    }

    private async Task AcquireAsync(TaskCompletionSource<bool> acquired, int releases, Action<Exception>? lost)
    {
        var generation = await _member.RenewAsync(Settings.TimeoutSettings.OperationTimeout).ConfigureAwait(false);
        lock (_gate)
        {
            if (releases == _releases && generation is { } granted
                && _member.TryWatch(this, granted, reason => Report(lost, reason)))
            {
                _generation = granted;
                acquired.SetResult(true);
            }
            else
            {
                acquired.SetResult(false);
            }
        }
    }

    private void Report(Action<Exception>? lost, string reason)
    {
        lock (_gate)
        {
            // Waiting for the lock has let the task of Acquire complete first.
            _generation = null;
        }

        Leases.LossReport.Send(
            lost, $"The lease {Settings.LeaseName} is lost: {reason}.", Logging.GetLogger(system, this.GetType()));
    }
}
