using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Entities;

/// <summary>One incarnation of a persistent actor. It ends at its first refusal, as in Akka.NET.</summary>
internal sealed class EntityActor(EntityLoad load, Entity entity, SeededRandom random)
{
    private readonly EntityModel _model = entity.Model;
    private EntityFence _fence;
    private ModelRow? _last;
    private TimeSpan _recoverySentAt;
    private TimeSpan? _existedAt;

    public async Task RunAsync()
    {
        _recoverySentAt = load.Now;
        (var state, _last) = await load.RecoverAsync(entity, wantsSnapshot: random.Chance(70));
        _fence = new(state.Head?.Life ?? load.NewLife(), state.SeenAt, state.Head?.Highest);
        _existedAt = state.Head is null ? null : load.Now;
        for (var left = 1 + random.Next(8); left > 0 && await load.ThinkAsync(); left--)
        {
            var isAccepted = await (random.Next(10) switch
            {
                0 when _existedAt is not null => DeleteSnapshotsAsync(),
                < 3 => WriteAsync(isSnapshot: true),
                _ => WriteAsync(isSnapshot: false),
            });
            if (!isAccepted)
            {
                return;
            }
        }
    }

    private async Task<bool> WriteAsync(bool isSnapshot)
    {
        List<ModelRow> rows = [];
        for (var left = isSnapshot ? 1 : random.Pick([1, 1, 2]); left > 0; left--)
        {
            var parent = rows.LastOrDefault() ?? _last;
            var number = (parent?.Number ?? 0) + (isSnapshot ? 0 : random.Pick([1, 1, 3]));
            rows.Add(new ModelRow(load.NewName(), parent, number, isSnapshot, load.Now));
        }

        _model.Rows.AddRange(rows);
        var write = new EntityWrite(
            isSnapshot ? EntityChange.Snapshot : EntityChange.Events,
            entity.Id,
            [
                .. rows.Select(row => new EntityRow(row.Number, Entity.ContentOf(row.Name))
                {
                    Pointer = isSnapshot ? default : Entity.ContentOf(row.Name),
                }),
            ])
        {
            Known = _last?.Number ?? 0,
            Life = _fence.Life,
            Fence = _fence,
        };
        var (refusal, wasRepeated) = await load.WriteAsync(entity, write);
        if (refusal is null)
        {
            _model.Admitted(rows[0], _existedAt);
            rows.ForEach(row => _model.Stored(row, load.Now));
            _last = isSnapshot ? _last : rows[^1];
            (_fence, _existedAt) = (_fence with { Highest = _last?.Number ?? 0 }, _existedAt ?? load.Now);
            return true;
        }

        // An earlier attempt may have been stored before the actor was fenced. Nothing else refuses a stored write.
        var mayBeStored = wasRepeated && refusal.Cause == RefusalCause.Fenced;
        _model.Must(mayBeStored || rows[0].KnownAt is null, $"{rows[0]} was read, and is refused as {refusal.Cause}");
        rows.ForEach(row => row.HasFailed = !mayBeStored);
        if (refusal.Cause == RefusalCause.Behind)
        {
            _model.Behind(rows[0]);
        }
        else
        {
            _model.Must(refusal.Cause == RefusalCause.Fenced, $"{rows[0]} is refused as {refusal.Cause}");
            _model.Fenced(_recoverySentAt, hasRivals: _existedAt is null && refusal.Highest is not null, load.Now);
        }

        return false;
    }

    private async Task<bool> DeleteSnapshotsAsync()
    {
        var deletion = new Step(load.Now);
        _model.Deletions.Add(deletion);
        var done = await load.CommitAsync(
            new(entity.Head, new IfFence(_fence)), _model.Rows.Where(row => row.IsSnapshot).Select(entity.KeyOf));
        if (done)
        {
            deletion.KnownAt = load.Now;
            _model.Admitted(deletion, _existedAt);
        }
        else
        {
            deletion.HasFailed = true;
            _model.Fenced(_recoverySentAt, hasRivals: false, load.Now);
        }

        return done;
    }
}
