using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>An operator on another machine, who uses the target once and checks the result.</summary>
internal sealed class Visitor(BackupWorld world, Machine machine)
{
    private readonly BackupSource _source = new(world.RepositoryOf(machine), OptionNames.CommandLine, machine);
    private readonly List<KnownPoint> _before = world.Ledger.Present;
    private Lazy<Task<Dictionary<int, Task<List<ImmutableArray<BackupRow>>>>>> _step = null!;

    /// <summary>The points that have been there during the whole visit.</summary>
    private List<KnownPoint> Lasting => _before.FindAll(point => world.Storage.Has(point.File));

    public async Task VisitAsync(Func<Visitor, Task> visit)
    {
        try
        {
            await visit(this);
        }
        catch (BackupException failure) when (IsOfTarget(failure))
        {
            world.Note("failed visit");
        }
        finally
        {
            _source.Dispose();
        }
    }

    public Task ListAsync() => Blocking.RunAsync(() =>
    {
        var listed = Unless(() => Lasting is [], () => _source.List(null, int.MaxValue, default).Backups) ?? [];
        var points = listed.ConvertAll(info => world.Ledger.All[info.Id]);
        world.Check(Lasting.All(points.Contains), "a listing lacks a point");
        foreach (var (info, point) in listed.Zip(points))
        {
            world.Check(info.Fault is null || world.Ledger.IsDamaged(point), $"{info.Id} is sound, but {info.Fault}");
        }

        world.Note("listing");
    });

    public Task DeleteAsync(KnownPoint point, bool thoseBefore) => Blocking.RunAsync(() =>
    {
        try
        {
            var deletion = new PointDeletion(_source, null, default);
            deletion.Delete(thoseBefore ? deletion.Before(point.Id) : deletion.Named([point.Id]), ignoresHolds: false);
            world.Note("deletion");
        }
        catch (BackupException refusal) when (refusal.Failure != BackupFailure.Damaged)
        {
            world.Note("refused deletion");
        }
    });

    /// <param name="loads">False only verifies.</param>
    public async Task RestoreAsync(RestoreOptions options, bool loads)
    {
        var asked = options.At is null ? _before : [world.Ledger.All[options.At]];
        var stored = await Blocking.RunAsync(() => Unless(
            () => asked is [] || asked.Concat(world.Ledger.Present).Any(IsGoneOrUnreadable),
            () => _source.Read(options.At, null, false, default)));
        if (stored is null)
        {
            return;
        }

        var point = world.Ledger.All[stored.Point!];
        world.Check(options.At is not null || !Lasting.Any(one => one.IsAfter(point)), $"{point.Id} is not the newest");
        var wanted = Enumerable.Range(0, ModelCluster.ShardCount).ToDictionary(
            shard => shard,
            shard => point.Cut.Shards[shard].Rows.Values
                .Where(row => options.Prefix is not { } prefix || row.Key.Span.StartsWith(prefix.Span))
                .Where(_ => options.Shards?.Contains(new ShardId(shard)) != false).ToList());
        try
        {
            await RestoreAsync(stored, point, wanted, options, loads);
        }
        catch (BackupException failure) when (!IsOfTarget(failure))
        {
            var isUnheld = machine.HasMissedHold && !world.Storage.Has(point.File);
            var isDamaged = wanted.Keys.Any(shard => world.Ledger.IsDamaged(point, shard)
                && (options.Shards?.Contains(new ShardId(shard)) != false || !world.Storage.Has(point.File)));
            world.Check(
                isDamaged || (isUnheld && failure.Failure == BackupFailure.Refused),
                $"{point.Id} could not be restored: {failure.Message}");
            world.Note(isDamaged ? "refused restore" : "restore that lost its point");
        }
    }

    private async Task RestoreAsync(
        StoredBackup stored, KnownPoint point, Dictionary<int, List<BackupRow>> wanted, RestoreOptions options,
        bool loads)
    {
        var cluster = new EmptyCluster(world.Cluster.Configuration);
        var job = new RestoreJob(_source, options, ShowAsync, _ => Task.CompletedTask);
        var verified = await job.VerifyAsync(stored with { ReadAsync = ReadAsync }, cluster, default);
        if (!loads)
        {
            world.Note("verification");
            return;
        }

        var result = await job.LoadAsync(verified, cluster, default);
        var restored = cluster.Rows.Select(row => row.Key).ToHashSet();
        var lost = wanted.Keys.Where(shard => wanted[shard].Any(row => !restored.Contains(row.Key))).ToList();
        var rest = wanted.Keys.Except(lost).SelectMany(shard => wanted[shard]);
        world.Check(
            result.Different.IsEmpty && ModelCluster.TextOf(cluster.Rows).SequenceEqual(ModelCluster.TextOf(rest)),
            $"the restore of {point.Id} is not the state at its cut");
        var named = verified.Lost?.Split(';')[0] ?? "";
        world.Check(
            lost.All(shard => options.SkipDamaged && world.Ledger.IsDamaged(point, shard)
                && named.Contains($" {shard}", StringComparison.Ordinal)),
            $"the restore of {point.Id} lacks shards {string.Join(", ", lost)}, and says '{verified.Lost}'");
        world.Note(lost is [] ? "restore" : "restore of the rest");

        Task ShowAsync(string what, long total, string unit, Func<Action<long>, Task> work)
        {
            _step = new(() => ReadAllAsync(stored));
            return work(_ => { });
        }
    }

    private static bool IsOfTarget(BackupException failure) =>
        failure is BackupTargetException or { InnerException: BackupTargetException };

    private bool IsGoneOrUnreadable(KnownPoint point) =>
        !world.Storage.Has(point.File) || world.Storage.Damaged.Contains(point.File);

    /// <returns>Null if the work was refused, which needs an excuse.</returns>
    private T? Unless<T>(Func<bool> isExcused, Func<T> work)
        where T : class
    {
        try
        {
            return work();
        }
        catch (BackupException refusal) when (refusal is not BackupTargetException)
        {
            world.Check(isExcused(), $"a reader was refused: {refusal.Message}");
            return null;
        }
    }

    /// <summary>A restore reads its shards side by side, in an order that no seed controls. So the first read of each
    /// of its steps reads them all in turn, and the others get what that has found.</summary>
    private async IAsyncEnumerable<ImmutableArray<BackupRow>> ReadAsync(
        int shard, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var block in await (await _step.Value)[shard])
        {
            yield return block;
        }
    }

    private static async Task<Dictionary<int, Task<List<ImmutableArray<BackupRow>>>>> ReadAllAsync(StoredBackup stored)
    {
        var shards = new Dictionary<int, Task<List<ImmutableArray<BackupRow>>>>();
        for (var shard = 0; shard < ModelCluster.ShardCount; shard++)
        {
            try
            {
                await (shards[shard] = stored.ReadAsync(shard, default).ToListAsync().AsTask());
            }
            catch (BackupDamageException)
            {
                // It is thrown again if the restore asks for this shard.
            }
        }

        return shards;
    }
}
