using Akka.Actor;
using Akka.Coordination;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cluster.Leases;

/// <summary>An Akka.Coordination lease that is a lock of the store. Akka creates it by its name.</summary>
/// <remarks>The holder is random. Akka's owner name is the same after a restart, and would let a new process take over
/// a lease that the old one may still use.</remarks>
#pragma warning disable CA1001 // The semaphore has no handle to close, and Akka never disposes of a lease.
internal sealed class LockLease : Lease
#pragma warning restore CA1001
{
    private readonly Key _name;
    private readonly LeaseRenewals _renewals;
    private readonly SemaphoreSlim _turn = new(1);
    private LockHolder _holder = LockHolder.New();
    private volatile HeldLease? _heldLease;

    public LockLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        (_name, _renewals) = (Key.FromText($"akka/lease/{settings.LeaseName}"), LeaseRenewals.Get(system));
        ResolverLeaseWarning.StartIfOfResolver(system, settings, _name);
    }

    private TimeoutSettings Times => Settings.TimeoutSettings;

    public override Task<bool> Acquire() => Acquire(null);

    public override Task<bool> Acquire(Action<Exception>? leaseLostCallback)
    {
        var acquired = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = AcquireAsync(acquired, leaseLostCallback);
        return acquired.Task;
    }

    public override async Task<bool> Release()
    {
        _heldLease?.End();
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            _heldLease?.End();

            // A release that arrives late must not free the lock after it was acquired again.
            var release = new ReleaseLock(_name, _holder);
            _holder = LockHolder.New();
            var reply = await AskAsync(release).ConfigureAwait(false);
            return reply is LockReleased or LockLost ? true : throw Failure("released", reply);
        }
        finally
        {
            _turn.Release();
        }
    }

    public override bool CheckLease() => _heldLease?.IsHeld == true;

    private async Task AcquireAsync(TaskCompletionSource<bool> acquired, Action<Exception>? lost)
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            var asked = WakingTime.Best.GetTimestamp();
            var acquire = new AcquireLock(_name, _holder, Times.HeartbeatTimeout)
            {
                Waits = false,
                Label = Settings.OwnerName,
            };
            var reply = await AskAsync(acquire).ConfigureAwait(false);
            if (reply is not (LockHeld or LockTaken))
            {
                throw Failure("acquired", reply);
            }

            var renewal = new RenewLock(_name, _holder, Times.HeartbeatTimeout);
            var lease = reply is LockHeld ? new HeldLease(Settings, renewal, asked, lost) : null;
            if (lease is not null)
            {
                _heldLease?.End();
                _heldLease = lease;
            }

            acquired.SetResult(lease is not null);
            _renewals.Add(lease);
        }
#pragma warning disable CA1031 // The caller of Acquire gets the exception, and would wait forever otherwise.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            acquired.TrySetException(failure);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<KvReply> AskAsync(KvRequest request)
    {
        try
        {
            return await _renewals.AskAsync(request, Times.OperationTimeout).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            return new Unavailable("the actor system has ended");
        }
    }

    private LeaseException Failure(string what, KvReply reply) =>
        new($"The lease {Settings.LeaseName} could not be {what}. {new LockException(reply).Message}");
}
