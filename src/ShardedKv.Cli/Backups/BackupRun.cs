using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using ShardedKv.Cli.Progress;
using ShardedKv.Core.Backups;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Backups;

/// <summary>Makes a backup: takes a cut, writes a file for each shard, adds missing parts of large values, and writes
/// the manifest.</summary>
internal sealed class BackupRun(ClusterClient cluster, ProgressView view, TimeProvider time)
{
    /// <summary>A node gives so many at once (ShardEndpoint.ExportsMax), and its disk has other work.</summary>
    private const int ShardsAtOnce = 4;

    /// <summary>A backup starts again when it loses its cut, but not for ever.</summary>
    private const int CutsMax = 10;

    /// <summary>Nodes keep a cut for a minute after it was last asked for.</summary>
    private static readonly TimeSpan KeepInterval = TimeSpan.FromSeconds(10);

    /// <summary>Takes no cut, so each shard is copied at an instant of its own.</summary>
    public bool IsShardByShard { get; init; }

    /// <summary>Copies what one node has, without a cut and without a majority.</summary>
    public bool IsAsIs { get; init; }

    /// <summary>Once it has run as is: the shards that the node does not have. Their files have no rows.</summary>
    public ConcurrentBag<ShardId> Absent { get; } = [];

    /// <summary>Once it has run: keys whose large value lacks parts in the backup, since the cluster had deleted them; ascending.</summary>
    public IReadOnlyList<Key> Incomplete { get; private set; } = [];

    /// <exception cref="TransferException">It cannot be made; what was written of it is no backup.</exception>
    public async Task<BackupManifest> RunAsync(string path, CancellationToken cancellation)
    {
        var directory = BackupDirectory.Create(path);
        for (var cuts = 1; ; cuts++)
        {
            try
            {
                return await AttemptAsync(directory, cancellation).ConfigureAwait(false);
            }
            catch (CutLostException lost) when (cuts < CutsMax)
            {
                await cluster.Warn($"The backup starts again, because its cut is lost: {lost.Message}")
                    .ConfigureAwait(false);
            }
            catch (CutLostException lost)
            {
                throw new TransferException(ExitCode.Unavailable,
                    $"the backup has lost its cut {CutsMax} times. The last cause: {lost.Message}");
            }
        }
    }

    private async Task<BackupManifest> AttemptAsync(BackupDirectory directory, CancellationToken cancellation)
    {
        var taken = time.GetUtcNow();
        var configuration = await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false);
        var cut = IsShardByShard || IsAsIs ? null : await cluster.TakeCutAsync(cancellation).ConfigureAwait(false);
        var files = new ConcurrentDictionary<int, (BackupFile File, BackupHeader Header)>();
        var objects = new ObjectTally();
        using var copied = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var keeping = cut is null ? Task.CompletedTask : KeepAsync(cut, files.ContainsKey, copied.Token);
        try
        {
            await ForEachAsync("backing up", configuration.Shards, async (shard, token) =>
            {
                var (file, header, seen) = await CopyAsync(directory, configuration, shard, cut?[shard.Shard], token)
                    .ConfigureAwait(false);
                files[shard.Shard] = (file, header);
                lock (objects)
                {
                    objects.Add(seen);
                }
            }, cancellation).ConfigureAwait(false);
        }
        finally
        {
            await copied.CancelAsync().ConfigureAwait(false);
            await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var missing = objects.Missing().ToLookup(one => ShardOf(one.Row, configuration));
        if (IsAsIs)
        {
            Incomplete = [.. missing.SelectMany(rows => rows).Select(one => one.Owner).OfType<Key>().Distinct()
                .Order()];
        }
        else if (missing.Count > 0)
        {
            var parts = new MissingParts(cluster, directory);
            await ForEachAsync("adding new large values", [.. missing.Select(rows => rows.Key)], async (shard, token) =>
            {
                var (file, header) = files[shard.Shard];
                header = header with { Revision = new Revision(Math.Max(1, header.Revision.Value)) };
                files[shard.Shard] = (await RewriteAsync(directory, header, parts.Pieces(file.File, header, missing[shard], token)).ConfigureAwait(false), header);
            }, cancellation).ConfigureAwait(false);
            Incomplete = parts.Incomplete;
        }

        var manifest = new BackupManifest(
            BackupManifest.FormatNow, Guid.NewGuid(), taken, configuration,
            [.. files.Values.Select(made => made.File).OrderBy(file => file.Shard)])
        {
            Consistent = cut is not null,
        };
        await directory.WriteAsync(BackupManifest.FileName, file =>
        {
            file.Write(manifest.Write());
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return manifest;
    }

    /// <summary>Until it is cancelled, asks for one shard of each group that has yet to be copied.</summary>
    private async Task KeepAsync(Dictionary<int, string> cut, Func<int, bool> isCopied, CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(KeepInterval, time);
        while (await timer.WaitForNextTickAsync(cancellation).ConfigureAwait(false))
        {
            await Parallel.ForEachAsync(
                cut.Where(shard => !isCopied(shard.Key)).DistinctBy(shard => shard.Value),
                new ParallelOptions { MaxDegreeOfParallelism = ShardsAtOnce, CancellationToken = cancellation },
                (shard, token) =>
                    new ValueTask(cluster.KeepCutAsync(shard.Key, shard.Value, token))).ConfigureAwait(false);
        }
    }

    private Task ForEachAsync(string title, ImmutableArray<ShardDocument> shards, Func<ShardDocument, CancellationToken, Task> work, CancellationToken cancellation) =>
        view.RunAsync(title, shards.Length, "shards", meter => Parallel.ForEachAsync(
            shards,
            new ParallelOptions { MaxDegreeOfParallelism = ShardsAtOnce, CancellationToken = cancellation },
            async (shard, token) =>
            {
                await work(shard, token).ConfigureAwait(false);
                meter.Add(1);
            }));

    private Task<(BackupFile File, BackupHeader Header, ObjectTally Seen)> CopyAsync(
        BackupDirectory directory, ConfigurationDocument configuration, ShardDocument shard, string? cut,
        CancellationToken cancellation)
    {
        return IsAsIs
            ? cluster.ExportAsIsAsync(shard.Shard, WriteAsync, WriteEmptyAsync, cancellation)
            : cluster.ExportAsync(shard.Shard, cut, WriteAsync, cancellation);

        async Task<(BackupFile, BackupHeader, ObjectTally)> WriteAsync(ExportReader reader, CancellationToken token)
        {
            using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var seen = new ObjectTally();
            await directory.WriteAsync(BackupFile.NameOf(shard.Shard), async file =>
            {
                while (await reader.MoveNextAsync(token).ConfigureAwait(false))
                {
                    sha.AppendData(reader.Piece.Span);
                    seen.Saw(reader.Rows);
                    file.Write(reader.Piece);
                }
            }).ConfigureAwait(false);
            Check(reader.Check.Header!, configuration, shard);
            return (FileOf(reader.Check, reader.Length, sha), reader.Check.Header!, seen);
        }

        async Task<(BackupFile, BackupHeader, ObjectTally)> WriteEmptyAsync()
        {
            var header = new BackupHeader(
                new ClusterId(configuration.Cluster), KeyspaceId.Default, new ShardId(shard.Shard), shard.Range,
                new ConfigNumber(configuration.Number), default, default, null)
            {
                Hashing = configuration.Limits.Hashing,
            };
            Absent.Add(header.Shard);
            var file = await RewriteAsync(directory, header, ShardExport.Pieces(header, [])).ConfigureAwait(false);
            return (file, header, new ObjectTally());
        }
    }

    /// <param name="pieces">Of a whole export, which replaces the shard's file.</param>
    private static async Task<BackupFile> RewriteAsync(BackupDirectory directory, BackupHeader header, IEnumerable<byte[]> pieces)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (check, length) = (new ExportCheck(), 0L);
        await directory.WriteAsync(BackupFile.NameOf(header.Shard.Value), file =>
        {
            foreach (var piece in pieces)
            {
                // The first is the file's mark, and no block.
                _ = length == 0 ? [] : check.Take(piece);
                sha.AppendData(piece);
                file.Write(piece);
                length += piece.Length;
            }

            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return FileOf(check, length, sha);
    }

    private static BackupFile FileOf(ExportCheck export, long length, IncrementalHash sha) => new(
        export.Header!.Shard.Value, BackupFile.NameOf(export.Header.Shard.Value), length, export.Sum.Rows, export.Header.Revision.Value, BackupFile.HashOf(export.Sum),
        Convert.ToHexStringLower(sha.GetHashAndReset()))
    {
        Keys = export.Keys,
    };

    private static ShardDocument ShardOf(Key key, ConfigurationDocument configuration)
    {
        var place = RoutingKey.Of(key.Span, configuration.Limits.Hashing);
        return configuration.Shards.First(shard => shard.Range.Contains(place));
    }

    private static void Check(BackupHeader header, ConfigurationDocument configuration, ShardDocument shard)
    {
        if (header.Cluster.Value != configuration.Cluster || header.Shard.Value != shard.Shard || header.Range != shard.Range)
        {
            throw new TransferException(
                ExitCode.Unavailable,
                $"shard {shard.Shard} changed during the backup because the shard map changed. Run the backup again.");
        }
    }
}
