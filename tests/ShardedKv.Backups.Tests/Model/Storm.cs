using System.Collections.Immutable;
using ShardedKv.Backups.Points;
using ShardedKv.Core.Keys;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>Some days of faults and visitors. Each storm has its own mix, so that no fault always hides another.
/// </summary>
internal sealed class Storm
{
    private const int VisitorsMax = 3;

    /// <summary>Events make work, whose steps bring more events. Without a limit, the time would hardly pass.</summary>
    private const int EventsInBurstMax = 10;

    private readonly BackupWorld _world;
    private readonly Random _random;
    private readonly List<(double Chance, string Name, Action Happen)> _events;
    private readonly List<(Machine Machine, Task Visit)> _visitors = [];
    private ImmutableArray<ShardState> _disks;
    private int _eventsInBurst;

    public Storm(BackupWorld world)
    {
        (_world, _random, _disks) = (world, world.Random, world.Cluster.Shards);
        _events =
        [
            (0.010, "clock jump", () => Any(world.Nodes).Machine.Wall = AnyClock()),
            (0.015, "election", () => Elect(Any(world.Nodes))),
            (0.008, "restart", () => world.Restart(_random.Next(world.Nodes.Length))),
            (0.002, "restart of all", world.RestartAll),
            (0.004, "change of retention", ChangeRetention),
            (0.004, "rollback", RollBack),
            (0.006, "change of failures", () => world.Storage.FailureChance = Any([0, 0, 0, 0, 0.02, 0.2, 1])),
            (0.004, "change of room", () => world.Storage.Capacity = Any<long?>([null, null, world.Storage.Bytes])),
            (0.004, "damage", Damage),
            (0.010, "request", () => world.Leader.Request = new BackupOptions { Full = _random.Next(3) == 0 }),
            (0.030, "reader", () => Visit(Restore())),
            (0.010, "lister", () => Visit(visitor => visitor.ListAsync())),
            (0.015, "deleter", Delete),
            (0.003, "crash of a visitor", () => _visitors.ForEach(visitor => visitor.Machine.HasCrashed = true)),
        ];
        _events = _events.ConvertAll(one => one with { Chance = one.Chance * Any([0, 1, 2, 4]) });
    }

    public void Run(TimeSpan time)
    {
        (_world.IsStormy, _world.Storage.SwitchChance) = (true, Any([0.05, 0.2, 0.5]));
        _world.Run(time, () =>
        {
            Seasons.WriteSome(_world);
            _eventsInBurst = _world.Activities.IsIdle ? 0 : _eventsInBurst;
            foreach (var (_, name, happen) in _events.Where(
                one => _eventsInBurst < EventsInBurstMax && _random.NextDouble() < one.Chance))
            {
                _eventsInBurst++;
                _world.Note(name);
                happen();
            }
        });
        (_world.IsStormy, _world.Storage.SwitchChance) = (false, 0);
        (_world.Storage.FailureChance, _world.Storage.Capacity) = (0, null);
    }

    private T Any<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private WallClock AnyClock() => new(
        TimeSpan.FromHours(Any([0, 1, 10, 100, 24 * 365 * 30]) * ((2 * _random.NextDouble()) - 1)),
        StandsStill: _random.Next(5) == 0);

    private void Elect(ModelNode next)
    {
        _world.Leader.LeadsUntil = _world.Activities.Now + TimeSpan.FromSeconds(Any([0, 1, 30, 200]));
        next.LeadsUntil = TimeSpan.MaxValue;
    }

    /// <summary>An operator changes the setting, or a copy of the disks runs with another one.</summary>
    private void ChangeRetention()
    {
        _world.KeepFor = BackupWorld.Policy.KeepFor * Any([0.01, 0.2, 1, 2]);
        _world.RestartAll();
    }

    private void RollBack()
    {
        _world.RestartAll();
        _world.Cluster.RollBack(_disks);
        _disks = _world.Cluster.Shards;
    }

    private void Damage()
    {
        // The other files are empty.
        var files = _world.Storage.Names.FindAll(name => !name.Contains("/hold.", StringComparison.Ordinal)
            && !name.StartsWith(Retention.FolderOf(_world.Cluster.Id), StringComparison.Ordinal));
        if (files is not [])
        {
            _world.Storage.Damage(Any(files), Any(Enum.GetValues<Harm>()));
        }
    }

    /// <summary>The oldest point is about to expire, and the newest is about to be built on.</summary>
    private KnownPoint? AnyPoint() =>
        _world.Ledger.Present is [var oldest, ..] points ? Any([oldest, points[^1], Any(points)]) : null;

    private Func<Visitor, Task> Restore()
    {
        var (at, loads) = (_random.Next(4) == 0 ? null : AnyPoint()?.Id, _random.Next(3) > 0);
        var shard = new ShardId(_random.Next(ModelCluster.ShardCount));
        var options = new RestoreOptions
        {
            At = at,
            Prefix = _random.Next(4) == 0 ? Key.FromText("a/") : null,
            Shards = at is not null && _random.Next(4) == 0 ? [shard] : null,
            SkipDamaged = _random.Next(2) == 0,
        };
        return visitor => visitor.RestoreAsync(options, loads);
    }

    private void Delete()
    {
        if (AnyPoint() is { } point)
        {
            var thoseBefore = _random.Next(8) == 0;
            Visit(visitor => visitor.DeleteAsync(point, thoseBefore));
        }
    }

    private void Visit(Func<Visitor, Task> visit)
    {
        _visitors.RemoveAll(visitor => visitor.Visit.IsCompleted);
        if (_visitors.Count < VisitorsMax)
        {
            var machine = new Machine(_world.Activities, _world.Renewals)
            {
                Wall = AnyClock(),
                MayWrite = _random.Next(4) > 0,
            };
            _visitors.Add((machine, _world.Visit(machine, visit)));
        }
    }
}
