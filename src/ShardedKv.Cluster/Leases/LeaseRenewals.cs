using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cluster.Leases;

/// <summary>Renews all <see cref="LockLease"/>s of an actor system, and reports their loss.</summary>
/// <remarks>It has a thread of its own, so a starved thread pool cannot delay the report of a loss.</remarks>
internal sealed class LeaseRenewals : IExtension
{
    /// <summary>The renewals that are unanswered at a time.</summary>
    private const int RequestsMax = 1_024;

    private const int LookMilliseconds = 50;

    private readonly ExtendedActorSystem _system;
    private readonly ILoggingAdapter _log;
    private readonly ConcurrentQueue<HeldLease> _new = new();

    private LeaseRenewals(ExtendedActorSystem system)
    {
        (_system, _log) = (system, Logging.GetLogger(system, typeof(LeaseRenewals)));
        new Thread(Run) { IsBackground = true, Name = "sharded-kv.leases" }.UnsafeStart();
    }

    // Asking for an extension that is not there would start it.
    private IKvStore? Store => _system.HasExtension<ShardedKvClientNode>() ? ShardedKvClientNode.Get(_system).Store
        : _system.HasExtension<ShardedKvExtension>() ? ShardedKvExtension.Get(_system).Store
        : null;

    public static LeaseRenewals Get(ActorSystem system) => system.WithExtension<LeaseRenewals, Provider>();

    public void Add(HeldLease? lease)
    {
        if (lease is not null)
        {
            _new.Enqueue(lease);
        }
    }

    /// <summary>Any failure is in the task, so none can end the thread that renews, and with it the process.</summary>
    public Task<KvReply> AskAsync(KvRequest request, TimeSpan deadline)
    {
        try
        {
            return Store?.AskAsync(request, deadline) ?? Task.FromResult<KvReply>(new Unavailable(
                "the store has not been started in this actor system; call WithShardedKv or WithShardedKvClient"));
        }
#pragma warning disable CA1031 // Whoever awaits the task gets the exception.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return Task.FromException<KvReply>(failure);
        }
    }

    private void Run()
    {
        List<HeldLease> heldLeases = [];
        List<(HeldLease HeldLease, long AskedAt, Task<KvReply> Reply)> requests = [];
        while (!_system.WhenTerminated.IsCompleted)
        {
            while (_new.TryDequeue(out var lease))
            {
                heldLeases.Add(lease);
            }

            // Replies are collected here, because a continuation would need the thread pool.
            requests.RemoveAll(
                request => request.Reply.IsCompleted && Collect(request.HeldLease, request.AskedAt, request.Reply));
            heldLeases.RemoveAll(lease => !lease.IsHeld && Lose(lease));
            foreach (var due in heldLeases.Where(lease => lease.IsDue).Take(RequestsMax - requests.Count))
            {
                due.Renewing();
                requests.Add((due, WakingTime.Best.GetTimestamp(), Renew(due)));
            }

            Thread.Sleep(LookMilliseconds);
        }

        heldLeases.Concat(_new).ToList().ForEach(lease => Lose(lease));
    }

    private Task<KvReply> Renew(HeldLease lease) =>
        AskAsync(lease.Renewal, TimeSpan.FromTicks(Math.Max(lease.Left.Ticks, TimeSpan.TicksPerMillisecond)));

    private static bool Collect(HeldLease lease, long askedAt, Task<KvReply> reply)
    {
        lease.Renewed(
            askedAt, reply.IsCompletedSuccessfully ? reply.Result : new Unavailable("the renewal has failed"));
        return true;
    }

    private bool Lose(HeldLease lease)
    {
        if (lease.End())
        {
            LossReport.Send(
                lease.Lost, $"The lease {lease.Name} is lost, because the store did not renew it in time.", _log);
        }

        return true;
    }

    private sealed class Provider : ExtensionIdProvider<LeaseRenewals>
    {
        public override LeaseRenewals CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
