using ShardedKv.Backups.Points;
using ShardedKv.Backups.Scheduling;
using ShardedKv.Backups.Tests.Model;
using ShardedKv.Backups.Writing;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Backups.Tests.Histories;

/// <summary>A cluster of three nodes, which does with its schedulers what <c>ScheduledBackups</c> does.</summary>
internal sealed class Site : IWritesPoints, IBackupObserver
{
    public const int IntervalSeconds = 60;

    private const int Nodes = 3;

    private readonly SharedTarget _target;
    private readonly ModelCluster _data;
    private readonly BackupPolicy _policy;
    private readonly Machine[] _machines = new Machine[Nodes];
    private readonly BackupScheduler[] _schedulers = new BackupScheduler[Nodes];
    private readonly BackupSchedule?[] _disks;
    private readonly Lock _gate = new();
    private int _leader;
    private bool _isNewLeader;

    /// <param name="copyOf">The cluster whose disks it starts with; null for a new cluster.</param>
    public Site(SharedTarget target, int keepForSeconds, Site? copyOf = null)
    {
        (_target, _data) = (target, copyOf?._data ?? new ModelCluster(target.Random));
        _disks = [.. copyOf?._disks ?? new BackupSchedule?[Nodes]];
        _policy = BackupWorld.Policy with
        {
            Interval = TimeSpan.FromSeconds(IntervalSeconds),
            KeepFor = TimeSpan.FromSeconds(keepForSeconds),
        };
        Facts = copyOf?.Facts ?? new(new History(_data.Id));
        target.Sites.Add(this);
        target.Storage.Written += file => Leader.HasCrashed |=
            CrashesAfterPublishing && PointName.Parse(file) is { } point && target.Takers[$"{point.Id}"] == this;
        RestartAll();
    }

    public ClusterFacts Facts { get; set; }

    public bool IsRunning { get; set; } = true;

    /// <summary>How often a message between its nodes gets lost.</summary>
    public double LossChance { get; set; }

    public bool CrashesAfterPublishing { get; set; }

    public BackupSchedule Schedule => _schedulers[_leader].Schedule;

    public string? Warning => Schedule.Warning(_policy);

    private Machine Leader => _machines[_leader];

    /// <summary>A new cluster that was restored from a point, with the origin that the meta group would keep.</summary>
    public static Site RestoredFrom(SharedTarget target, StoredBackup point, int keepForSeconds)
    {
        var site = new Site(target, keepForSeconds);
        site.Facts = site.Facts with { Ancestors = OriginLines.Read(OriginLines.Of(point.Ancestors)) };
        return site;
    }

    public override string ToString() => $"site {_target.Sites.IndexOf(this)}";

    public bool Has(Machine machine) => _machines.Contains(machine);

    public void Elect() => Elect(_target.Random.Next(Nodes));

    /// <summary>An operator chooses this history, and the leader loses an election while it takes the point.</summary>
    public async Task KeepDuringElectionAsync()
    {
        _schedulers[_leader].WantPoint();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _schedulers[_leader].AttemptAsync(null, new CancellationToken(canceled: true)));
        Elect(_leader);
    }

    /// <summary>An empty node takes the leader's place, and another one leads.</summary>
    public void LoseLeader()
    {
        _disks[_leader] = null;
        Restart(_leader);
        Elect((_leader + 1) % Nodes);
    }

    /// <param name="losesDisks">As when an earlier version has run, which does not save the cluster's points.</param>
    public void RestartAll(bool losesDisks = false)
    {
        for (var node = 0; node < Nodes; node++)
        {
            _disks[node] = losesDisks ? null : _disks[node];
            Restart(node);
        }

        Elect();
    }

    /// <summary>The survivor is a node that has not heard of the last points.</summary>
    public void Recover(long number, BackupSchedule survivors)
    {
        Facts = Facts with { History = Facts.History with { Recoveries = Facts.History.Recoveries.Add(number) } };
        Array.Fill(_disks, survivors);
        RestartAll();
    }

    public async Task PassSecondAsync()
    {
        Array.ForEach(_schedulers, scheduler => scheduler.Pass(TimeSpan.FromSeconds(1)));
        var scheduler = _schedulers[_leader];
        if (_isNewLeader || scheduler.IsAttemptDue)
        {
            _isNewLeader = false;
            var failure = await Record.ExceptionAsync(() => scheduler.AttemptAsync(null, default));
            Assert.True(failure is null or BackupException { InnerException: BackupException }, $"{failure}");
        }

        if (Leader.HasCrashed)
        {
            Restart(_leader);
            Elect();
        }
        else if (scheduler.IsSignDue)
        {
            await scheduler.LeaveSignAsync(default);
            Exchange();
        }
    }

    public Task<ClusterFacts> FactsAsync(CancellationToken cancellation) => Task.FromResult(Facts);

    public Task<ConfigurationDocument> ConfigurationAsync(CancellationToken cancellation) =>
        Task.FromResult(_data.Configuration);

    public Task<Dictionary<int, string>?> TakeCutAsync(CancellationToken cancellation) =>
        Task.FromResult<Dictionary<int, string>?>(
            Enumerable.Range(0, ModelCluster.ShardCount).ToDictionary(shard => shard, _ => "cut"));

    public Task KeepCutAsync(int shard, string cut, CancellationToken cancellation) => Task.CompletedTask;

    public Task<PointShard> WriteAsync(int shard, string cut, ShardBackup work, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _target.Takers[work.Point] = this;
            var (state, repository) = (_data.Shards[shard], RepositoryOf(Leader));
            var header = ModelCluster.HeaderOf(_data.Id, shard, state.Revision);
            return Task.FromResult(work.Write(repository, header, 0, 1, state.Rows.Values, cancellation));
        }
    }

    public void Succeeded(BackupInfo point, TimeSpan took)
    {
    }

    public void Failed(string reason, TimeSpan pause)
    {
    }

    public void Warn(string text)
    {
    }

    private BackupRepository RepositoryOf(Machine machine) => new(_target.Storage.TargetOf(machine), null);

    private void Elect(int node)
    {
        (_leader, _isNewLeader) = (node, true);
        _schedulers[node].Lead();
    }

    private void Restart(int node)
    {
        var machine = _machines[node] = _target.NewMachine(isNode: true);
        _schedulers[node] = new(this, RepositoryOf(machine), _policy, this, machine, _target.Random)
        {
            ExchangeAsync = _ => Task.FromResult(Exchange()),
        };
        _schedulers[node].Update(_disks[node] ?? new());
    }

    private bool Exchange()
    {
        var answers = 0;
        foreach (var node in Enumerable.Range(0, Nodes).Where(node => node != _leader && Arrives()))
        {
            _schedulers[node].Update(Schedule);
            _disks[node] = _schedulers[node].Schedule;
            if (Arrives())
            {
                _schedulers[_leader].Learn(_disks[node]!);
                answers++;
            }
        }

        _disks[_leader] = Schedule;
        return answers > 0;

        bool Arrives() => _target.Random.NextDouble() >= LossChance;
    }
}
