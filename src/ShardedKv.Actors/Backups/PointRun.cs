using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;
using ShardedKv.Node.Http;
using ShardedKv.Raft;
using ShardedKv.Storage.Backups;

namespace ShardedKv.Actors.Backups;

/// <summary>Makes one restore point: takes a cut, has each node write the shards that it keeps for it, and publishes
/// the manifest.</summary>
internal sealed class PointRun(
    ShardedKvExtension node, NodeCalls calls, BackupRepository repository, BackupSettings settings, TimeProvider time)
{
    private static readonly TimeSpan CutTimeMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CutPause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CallTimeout = ShardUploads.AnswerAfter + TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan DiscardTimeMax = TimeSpan.FromSeconds(30);

    /// <summary>Nodes keep a cut for a minute after it was last asked for.</summary>
    private static readonly TimeSpan KeepInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<int, PointShard> _written = new();

    /// <param name="parent">The point to build on; null for a full backup.</param>
    /// <exception cref="BackupException">The point could not be made.</exception>
    /// <exception cref="NodeCallException">A node could not write its shards.</exception>
    public async Task<(PointName Name, PointManifest Manifest)> RunAsync(
        PointName? parent, CancellationToken cancellation)
    {
        var (before, recovery) = await Blocking.RunAsync(() => BaseOf(parent, cancellation)).ConfigureAwait(false);
        var cut = await TakeCutAsync(cancellation).ConfigureAwait(false);

        // The time is read after the cut, so that a point has no write that was sent after its time.
        var id = PointId.At(time.GetUtcNow(), (ushort)Random.Shared.Next(ushort.MaxValue));
        var meta = await node.MetaAsync().ConfigureAwait(false)
            ?? throw new BackupException("this node does not know the cluster's configuration");
        if (recovery > (meta.Recovery?.Number ?? 0))
        {
            throw new BackupException(
                "the target's newest point shows that the cluster was recovered without this node; stop this node");
        }

        var name = new PointName(meta.Cluster.Value, id, before.Count > 0 ? parent!.Id : null);
        var jobs = cut.Shards.Select(kept => new Job(NodeOf(kept.Value, meta), new ShardCall(
            repository.Identity,
            kept.Key.Value,
            kept.Value.ToString(),
            new ShardBackup(id.ToString(), before.GetValueOrDefault(kept.Key.Value), id.Time - settings.FullEvery))));
        PointManifest manifest;
        try
        {
            await WriteAllAsync([.. jobs], cancellation).ConfigureAwait(false);
            manifest = await Blocking.RunAsync(() => CheckedManifest(meta, cancellation)).ConfigureAwait(false);
        }
        catch
        {
            await Blocking.RunAsync(() => Discard(name)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        // If this fails, the manifest may be there all the same, so the layers stay.
        await Blocking.RunAsync(() => repository.Publish(name, manifest, cancellation)).ConfigureAwait(false);
        return (name, manifest);
    }

    private static NodeName NodeOf(CutPlace place, MetaState meta) =>
        meta.Placements.GetValueOrDefault(new GroupId(place.Group))?.Find(new ReplicaId(place.Replica))?.Node
        ?? throw new BackupException($"a replica of group {place.Group} was removed during the backup");

    /// <summary>A shard that is left out gets a full copy. So a damaged point, or a new key, heals by itself.</summary>
    private (Dictionary<int, PointShard> Shards, long Recovery) BaseOf(PointName? point, CancellationToken cancellation)
    {
        if (point is null)
        {
            return ([], 0);
        }

        try
        {
            var manifest = repository.ManifestOf(point, cancellation);
            var intact = manifest.Shards.Where(one => repository.FindMissing(point.Cluster, one, cancellation) is null);
            return (intact.ToDictionary(shard => shard.Shard), manifest.Recovery);
        }
        catch (BackupException unreadable) when (unreadable is BackupKeyException or BackupDamageException)
        {
            return ([], 0);
        }
    }

    private async Task<CutTaken> TakeCutAsync(CancellationToken cancellation)
    {
        for (var began = Stopwatch.StartNew(); ; await Task.Delay(CutPause, cancellation).ConfigureAwait(false))
        {
            var reply = await node.Store.AskAsync(new TakeCut(Guid.NewGuid()), null, cancellation)
                .ConfigureAwait(false);
            if (reply is CutTaken taken)
            {
                return taken;
            }

            if (began.Elapsed > CutTimeMax)
            {
                throw new BackupException($"no consistent cut of all shards could be taken: {reply}");
            }
        }
    }

    /// <summary>The nodes work side by side. The first failure ends the work of all.</summary>
    private async Task WriteAllAsync(ImmutableArray<Job> jobs, CancellationToken cancellation)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var keeping = KeepAsync(jobs, over.Token);
        try
        {
            await Parallel.ForEachAsync(
                jobs.GroupBy(job => job.Node),
                new ParallelOptions { MaxDegreeOfParallelism = jobs.Length, CancellationToken = cancellation },
                async (ofNode, token) =>
                {
                    foreach (var job in ofNode)
                    {
                        _written[job.Call.Shard] = await WriteAsync(job, token).ConfigureAwait(false);
                    }
                }).ConfigureAwait(false);
        }
        finally
        {
            await over.CancelAsync().ConfigureAwait(false);
            await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<PointShard> WriteAsync(Job job, CancellationToken cancellation)
    {
        for (var silence = Stopwatch.StartNew(); ;)
        {
            try
            {
                var answer = await CallAsync(job, NodeCallKind.BackUpShard, cancellation).ConfigureAwait(false);
                if (ShardAnswer.Decode(answer).Written is { } written)
                {
                    return written;
                }

                silence.Restart();
            }
            catch (NodeCallException lost) when (!lost.IsAnswered && silence.Elapsed < SilenceMax)
            {
                continue;
            }
        }
    }

    /// <summary>Keeps the snapshots of the groups whose turn has not come yet. A failure shows when it comes.</summary>
    private async Task KeepAsync(ImmutableArray<Job> jobs, CancellationToken cancellation)
    {
        const int callsAtOnce = 16;
        using var timer = new PeriodicTimer(KeepInterval);
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            await Parallel.ForEachAsync(
                jobs.Where(job => !_written.ContainsKey(job.Call.Shard)).DistinctBy(job => job.Call.Cut),
                new ParallelOptions { MaxDegreeOfParallelism = callsAtOnce, CancellationToken = cancellation },
                async (job, token) => await ((Task)CallAsync(job, NodeCallKind.KeepCut, token))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)).ConfigureAwait(false);
        }
    }

    private Task<ReadOnlyMemory<byte>> CallAsync(Job job, NodeCallKind kind, CancellationToken cancellation) =>
        calls.CallAsync(job.Node, kind, job.Call.Encode(), CallTimeout, cancellation);

    private PointManifest CheckedManifest(MetaState meta, CancellationToken cancellation)
    {
        var configuration = ConfigurationDocuments.Of(NodeOperator.RecordOf(meta));
        ImmutableArray<PointShard> shards = [.. _written.Values.OrderBy(shard => shard.Shard)];
        if (!shards.Select(shard => (shard.Shard, shard.First, shard.End)).ToHashSet()
            .SetEquals(configuration.Shards.Select(shard => (shard.Shard, shard.First, shard.End))))
        {
            throw new BackupException("the shard map changed during the backup");
        }

        foreach (var shard in shards)
        {
            if (repository.FindMissing(configuration.Cluster, shard, cancellation) is { } file)
            {
                throw new BackupException(
                    $"{file} was written, but this node does not find it. All nodes must reach the same files at "
                    + "sharded-kv.backup.target, so a directory must be on a shared file system");
            }
        }

        return new PointManifest(PointManifest.FormatNow, configuration, shards)
        {
            Recovery = meta.Recovery?.Number ?? 0,
        };
    }

    /// <summary>What it misses is deleted with the expired points.</summary>
    private void Discard(PointName point)
    {
        using var limit = new CancellationTokenSource(DiscardTimeMax);
        repository.Discard(point.Cluster, point.Id, limit.Token);
    }

    private sealed record Job(NodeName Node, ShardCall Call);
}
