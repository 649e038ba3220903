using System.Collections.Concurrent;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Backups.Writing;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>One life of a node. It does with its scheduler what <c>ScheduledBackups</c> does.</summary>
internal sealed class ModelNode : IWritesPoints, IBackupObserver
{
    private readonly BackupWorld _world;
    private readonly BackupRepository _repository;
    private CancellationTokenSource? _leading;
    private Task _attempt = Task.CompletedTask;
    private Task _reread = Task.CompletedTask;
    private Attempt _began = null!;
    private Copy _copy = null!;

    public ModelNode(BackupWorld world, WallClock wall)
    {
        _world = world;
        Machine = new Machine(world.Activities, world.Renewals) { Wall = wall, IsNode = true };
        _repository = world.RepositoryOf(Machine);
        var policy = BackupWorld.Policy with { KeepFor = world.KeepFor };
        Scheduler = new BackupScheduler(this, _repository, policy, this, Machine, world.Random);
    }

    public Machine Machine { get; }

    public BackupScheduler Scheduler { get; }

    /// <summary>In real time. A deposed leader believes for a moment that it still leads.</summary>
    public TimeSpan LeadsUntil { get; set; }

    public bool Leads => _world.Activities.Now < LeadsUntil;

    public BackupOptions? Request { get; set; }

    public void Look()
    {
        if (!Leads || _leading is { IsCancellationRequested: true })
        {
            _leading?.Cancel();
            _leading = _attempt.IsCompleted && _reread.IsCompleted ? null : _leading;
            return;
        }

        var isNew = _leading is null;
        var over = (_leading ??= new CancellationTokenSource()).Token;
        if (_attempt.IsCompleted && (Request is not null || isNew || Scheduler.IsAttemptDue))
        {
            (var request, Request) = (Request, null);
            _began = _world.Ledger.BeginAttempt();
            _attempt = _world.Activities.Start(() => EndAsync(Scheduler.AttemptAsync(request, over)));
        }

        if (_reread.IsCompleted && Scheduler.IsRereadDue)
        {
            _reread = _world.Activities.Start(() => EndAsync(Scheduler.RereadAsync(over)));
        }
    }

    public void ShareWith(ModelNode other)
    {
        if (Leads && Scheduler.Schedule is { Newest: not null } or { Failures: > 0 })
        {
            if (!other.Leads)
            {
                other.Scheduler.Update(Scheduler.Schedule);
            }

            Scheduler.Learn(other.Scheduler.Schedule);
        }
    }

    public void Crash()
    {
        Machine.HasCrashed = true;
        _leading?.Cancel();
    }

    public Task<ClusterFacts> FactsAsync(CancellationToken cancellation) => Task.FromResult(
        new ClusterFacts(new(_world.Cluster.Id)) { Ancestors = _world.Cluster.Ancestors });

    public Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation) =>
        Task.FromResult(_world.Cluster.Configuration);

    public Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation)
    {
        _copy = new Copy(new Cut(_world.Cluster.Shards, _world.Activities.Now));
        return Task.FromResult<Dictionary<int, string>?>(
            Enumerable.Range(0, ModelCluster.ShardCount).ToDictionary(shard => shard, _ => "cut"));
    }

    public Task KeepCutAsync(int shard, string cut, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>The calls for all shards arrive at once, in any order. The last one writes them all.</summary>
    public async Task<PointShard> WriteAsync(int shard, string cut, ShardBackup work, CancellationToken cancellation)
    {
        var copy = _copy;
        copy.Work[shard] = work;
        if (Interlocked.Increment(ref copy.Calls) == ModelCluster.ShardCount)
        {
            copy.Written.SetFromTask(CompletedAsync(() => WriteAll(copy, cancellation)));
        }

        return (await copy.Written.Task)[shard];
    }

    public void Succeeded(BackupInfo point, TimeSpan took) => _world.Note("point");

    public void Failed(string reason, TimeSpan pause) => _world.Note("failed attempt");

    public void Warn(string text) => _world.Note("warning");

    private static async Task<T> CompletedAsync<T>(Func<T> work) => await Task.FromResult(work());

    private static async Task EndAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception failure) when (
            failure is OperationCanceledException or BackupException { InnerException: null or BackupException })
        {
            // Any other cause is a bug, although the scheduler reports it as a failed backup.
        }
    }

    private PointShard[] WriteAll(Copy copy, CancellationToken cancellation)
    {
        _world.Ledger.Expect(copy.Work[0].Point, copy.Cut, _began);
        return
        [
            .. copy.Cut.Shards.Select((state, shard) =>
            {
                if (_world.IsStormy && _world.Random.Next(100) == 0)
                {
                    throw new CutLostException("a node has restarted");
                }

                var sum = state.Rows.Values.Aggregate(default(BackupSum), (all, row) => all.With(row));
                var header = ModelCluster.HeaderOf(_world.Cluster.Id, shard, state.Revision);
                return copy.Work[shard].Write(_repository, header, 0, sum.Hash, state.Rows.Values, cancellation);
            }),
        ];
    }

    private sealed class Copy(Cut cut)
    {
        internal int Calls;

        public Cut Cut => cut;

        public ConcurrentDictionary<int, ShardBackup> Work { get; } = [];

        public TaskCompletionSource<PointShard[]> Written { get; } = new();
    }
}
