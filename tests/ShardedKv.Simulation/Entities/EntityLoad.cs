using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Entities;

/// <summary>Runs rival actors on a few entities, while an operator ends their lives, erases them, and restores into
/// their shards.</summary>
/// <remarks>The plugin pauses by the real clock, so this builds its requests with the same formats.</remarks>
internal sealed class EntityLoad(World world, VirtualTasks tasks, TimeSpan thinkMax)
{
    private const int Actors = 4;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly SeededRandom _random = world.Source("entities");
    private readonly RegionDoor _door = new(world, tasks, world.Source("doors of the entities"));
    private readonly List<Waiting> _waiting = [];
    private readonly List<Task> _clients = [];
    private readonly Dictionary<ShardId, RestoreId> _restores = [];
    private int _names;

    /// <summary>One ID begins with another, and these two share a partition.</summary>
    private readonly Entity[] _entities =
        [new("a", Entity.PartitionOf(0)), new("ab", Entity.PartitionOf(0)), new("c", Entity.PartitionOf(1))];

    /// <summary>A restore ends the watches of its shard, so worlds with other clients have none. It fences only if its
    /// node knows the feature level.</summary>
    public bool Restores { get; set; }

    public TimeSpan Now => world.Time.Now;

    public bool IsDone =>
        _clients.TrueForAll(client => client.IsCompleted) || _clients.Exists(client => client.IsFaulted);

    /// <summary>Rows that were acknowledged or read.</summary>
    public long Rows => _entities.Sum(entity => entity.Model.Rows.Count(row => row.KnownAt is not null));

    public void Begin() => VirtualTasks.Inline(() =>
    {
        _clients.AddRange(Enumerable.Range(0, Actors)
            .Select(_ => RepeatAsync(1, () => new EntityActor(this, _random.Pick(_entities), _random).RunAsync())));
        _clients.Add(RepeatAsync(_random.Pick([3, 10]), () => OperateAsync(_random.Pick(_entities))));
        _clients.Add(CheckInTheEndAsync([.. _clients]));
    });

    /// <exception cref="PropertyViolation">A client has seen something wrong.</exception>
    public void End() => _clients.Find(client => client.IsFaulted)?.GetAwaiter().GetResult();

    public int NewName() => ++_names;

    public long NewLife() => EntityHead.LifeMin + NewName();

    /// <returns>False if the load has ended.</returns>
    public async Task<bool> ThinkAsync()
    {
        await tasks.DelayAsync(_random.UpTo(thinkMax) + TimeSpan.FromMilliseconds(1));
        return world.TakesLoad;
    }

    /// <returns>The state, and the last row of events.</returns>
    public async Task<(EntityState State, ModelRow? Last)> RecoverAsync(Entity entity, bool wantsSnapshot)
    {
        var began = Now;
        var state = EntityState.Decode((await AskAsync<EntityRecovered>(entity.Recovery(wantsSnapshot))).Reply.Encoded);
        entity.Model.Must(state.IsComplete, "a recovery has stopped early");
        var snapshot = state.Snapshot is { } row ? entity.RowOf(row) : null;
        return (state, entity.Model.Recovered(
            state.Head?.Highest, wantsSnapshot, snapshot, [.. state.Events.Select(entity.RowOf)], began, Now));
    }

    /// <summary>Writes that come together share a request for each partition.</summary>
    /// <returns>The refusal, and whether an attempt before it had an unknown outcome.</returns>
    public async Task<(EntityRefusal? Refusal, bool WasRepeated)> WriteAsync(Entity entity, EntityWrite write)
    {
        var batch = _waiting.Find(waiting => waiting.Tip == entity.Tip) ?? new(entity.Tip);
        var place = batch.Writes.Count;
        batch.Writes.Add(write);

        // Of several continuations of one task, all but the first would go to the thread pool.
        var (reply, wasRepeated) =
            await (place == 0 ? SendAsync(batch) : tasks.Begin<(EntitiesWritten, bool)>(batch.Others.Add));
        return (reply.ReadRefusals().SingleOrDefault(refusal => refusal.Place == place), wasRepeated);
    }

    /// <summary>The ID makes it take effect once, as far as the model is concerned.</summary>
    public async Task<bool> CommitAsync(Compare compare, IEnumerable<Key> deleted)
    {
        var transaction = new Transaction([compare], [.. deleted.Distinct().Select(key => new Delete(key))], [])
        {
            Id = RequestId.FromText($"entities {NewName()}"),
        };
        return (await AskAsync<TransactionDone>(transaction)).Reply.Conflict is null;
    }

    /// <summary>Checks the shards of a backup.</summary>
    public void CheckCut(IEnumerable<ShardExport> shards) => StoredEntities.Check(
        _entities, [.. shards.SelectMany(shard => shard.Rows()).Select(row => (row.Key, row.Value))], isFinal: false);

    private async Task<(EntitiesWritten Reply, bool WasRepeated)> SendAsync(Waiting batch)
    {
        _waiting.Add(batch);
        await tasks.DelayAsync(_random.UpTo(thinkMax / 3) + TimeSpan.FromTicks(1));
        _waiting.Remove(batch);
        var encoded = new EntityBatch(Now.Ticks, (long)NewName() << 16, [.. batch.Writes]).Encode();
        var answer = await AskAsync<EntitiesWritten>(new WriteEntities(batch.Tip, encoded));
        batch.Others.ForEach(tell => tell(answer));
        return answer;
    }

    /// <summary>Asks until the store has decided, as the plugin does. Some attempts are given up early.</summary>
    private async Task<(TReply Reply, bool WasRepeated)> AskAsync<TReply>(KvRequest request)
        where TReply : KvReply
    {
        for (var wasRepeated = false; ; await tasks.DelayAsync(RetryPause))
        {
            var reply =
                await _door.AskAsync(request, _random.Chance(15) ? _random.UpTo(RetryPause) + RetryPause / 50 : null);
            if (reply is not (OutcomeUnknown or { MaySendAgain: true }
                or Rejected { Reason: RejectReason.FeatureLevel }))
            {
                return (reply as TReply ?? throw new PropertyViolation(Property.Entity, $"{request} got {reply}"),
                    wasRepeated);
            }

            wasRepeated |= reply is OutcomeUnknown;
        }
    }

    private async Task RepeatAsync(int pauses, Func<Task> work)
    {
        for (var paused = 1; await ThinkAsync(); paused++)
        {
            await (paused % pauses == 0 ? work() : Task.CompletedTask);
        }
    }

    private async Task OperateAsync(Entity entity)
    {
        if (Restores && _random.Chance(25))
        {
            await RestoreAsync(entity);
            return;
        }

        if ((await RecoverAsync(entity, wantsSnapshot: true)).State.Head is not { } head)
        {
            return;
        }

        // Only this client ends lives, so nothing can refuse it.
        var (fencing, life) = (new Step(Now), NewLife());
        entity.Model.Fencings.Add(fencing);
        var (refusal, _) =
            await WriteAsync(entity, new(EntityChange.Life, entity.Id, []) { Life = life, Ends = head.Life });
        entity.Model.Must(refusal is null, $"the end of a life is refused as {refusal?.Cause}");
        fencing.KnownAt = Now;
        await (_random.Chance(50) ? EraseAsync(entity) : Task.CompletedTask);
    }

    /// <summary>It fails if an actor has stored events meanwhile. Snapshots are written under the numbers of events, so
    /// all their keys are known.</summary>
    private async Task EraseAsync(Entity entity)
    {
        var (state, last) = await RecoverAsync(entity, wantsSnapshot: true);
        var erasure = new Step(Now);
        entity.Model.Erasures.Add(erasure);
        long[] numbers = [0, .. last?.Line.Select(row => row.Number) ?? []];
        erasure.HasFailed = !await CommitAsync(
            new(entity.Head, new IfValue(state.Head!.Value.Encode())),
            [
                entity.Head,
                .. numbers.Select(number => Key.Of(entity.Partition.Events(entity.Id, number))),
                .. numbers.Select(number => Key.Of(entity.Partition.Snapshot(entity.Id, number))),
            ]);
        erasure.KnownAt = erasure.HasFailed ? null : Now;
    }

    /// <summary>Restores another entity of the partition, which fences every actor of the shard.</summary>
    private async Task RestoreAsync(Entity entity)
    {
        var (configuration, fencing, name) = (world.Meta.LastConfiguration(), new Step(Now), NewName());
        var shard = configuration.Find(RoutingKey.Of(entity.Tip.Span, KeyHashing.Tag))!;
        foreach (var other in _entities.Where(one => shard.Range.Contains(RoutingKey.Of(one.Tip.Span, KeyHashing.Tag))))
        {
            other.Model.Fencings.Add(fencing);
        }

        var head = new BackupRow(Key.Of(entity.Partition.Head("restored"u8)), new(1), new EntityHead(0, 1).Encode());
        var id = new RestoreId(new Guid(name, 7, 7, new byte[8]));
        var restore = new Restore(id, shard.Shard, shard.Range, new(1), 0, true, [head]);
        var (reply, _) = await AskAsync<Restored>(restore with { Follows = _restores.GetValueOrDefault(shard.Shard) });
        entity.Model.Must(reply.Rows == 1, "a restore was refused");
        (fencing.KnownAt, _restores[shard.Shard]) = (Now, id);
    }

    private async Task CheckInTheEndAsync(Task[] others)
    {
        await Task.WhenAll(others);
        List<(Key, ReadOnlyMemory<byte>)> rows = [];
        foreach (var entity in _entities)
        {
            await RecoverAsync(entity, wantsSnapshot: true);
        }

        foreach (var prefix in _entities.Select(StoredEntities.OutboxOf).Distinct())
        {
            for (var scan = new Scan(KeyRange.Prefix(prefix)); scan is not null;)
            {
                var (page, _) = await AskAsync<Scanned>(scan);
                rows.AddRange(page.Rows.Select(row => (row.Key, row.Value)));
                scan = page.Next is null ? null : scan with { After = page.Next };
            }
        }

        StoredEntities.Check(_entities, rows, isFinal: true);
    }

    private sealed record Waiting(Key Tip)
    {
        public List<EntityWrite> Writes { get; } = [];

        public List<Action<(EntitiesWritten, bool)>> Others { get; } = [];
    }
}
