using System.Security.Cryptography;
using ShardedKv.Backups.Single;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Backups;

namespace ShardedKv.Backups.Writing;

/// <summary>Stores a backup in a directory of its own, with each shard's export as one file.</summary>
internal sealed class SingleLayout(IBackupCluster cluster, BackupDirectory directory)
    : IBackupLayout<SingleLayout.Copied, BackupManifest>
{
    private readonly MissingParts _parts = new(cluster, directory);
    private readonly DateTimeOffset _began = TimeProvider.System.GetUtcNow();
    private BackupManifest _manifest = null!;
    private bool _hasClaimed;

    /// <summary>A node gives so many exports at once, and its disk has other work.</summary>
    public int ShardsAtOnce => 4;

    /// <inheritdoc cref="MissingParts.Incomplete"/>
    public IReadOnlyList<Key> Incomplete => _parts.Incomplete;

    /// <inheritdoc cref="BackupManifest.Access"/>
    public byte[]? Access { get; init; }

    public Task BeginAsync(ConfigurationDocument configuration, bool isConsistent, CancellationToken cancellation)
    {
        if (!_hasClaimed)
        {
            directory.Claim();
            _hasClaimed = true;
        }

        _manifest = new(BackupManifest.FormatNow, Guid.NewGuid(), _began, configuration, [])
        {
            Consistent = isConsistent,
            Access = Access,
        };
        return Task.CompletedTask;
    }

    public async Task<Copied> CopyAsync(ShardDocument shard, string? cut, CancellationToken cancellation)
    {
        var copied = await cluster.ExportAsync(
            shard.Shard, cut, (reader, token) => WriteAsync(shard.Shard, reader, token), cancellation)
            .ConfigureAwait(false);
        return (copied.Header.Cluster.Value, copied.Header.Shard.Value, copied.Header.Range)
            == (_manifest.Configuration.Cluster, shard.Shard, shard.Range)
            ? copied
            : throw new BackupException(
                BackupFailure.Unavailable,
                $"shard {shard.Shard} changed during the backup because the shard map changed. Run the backup again.");
    }

    public async Task<BackupManifest> FinishAsync(Dictionary<int, Copied> shards, CancellationToken cancellation)
    {
        var objects = new ObjectTally();
        shards.Values.ToList().ForEach(shard => objects.Add(shard.Objects));
        foreach (var missing in objects.Missing().GroupBy(one => ShardOf(one.Row)))
        {
            var (file, header, _) = shards[missing.Key];
            header = header with { Revision = new Revision(Math.Max(1, header.Revision.Value)) };
            var export = ExportReader.Of(_parts.Pieces(file, header, missing, cancellation), file.File);
            shards[missing.Key] = await WriteAsync(missing.Key, export, cancellation).ConfigureAwait(false);
        }

        var files = shards.Values.Select(shard => shard.File).OrderBy(file => file.Shard);
        var manifest = _manifest with { Shards = [.. files] };
        await directory.WriteAsync(BackupManifest.FileName, file =>
        {
            file.Write(manifest.Write());
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        return manifest;
    }

    public void Discard()
    {
        if (_hasClaimed)
        {
            directory.Discard();
        }
    }

    private async Task<Copied> WriteAsync(int shard, ExportReader reader, CancellationToken cancellation)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var objects = new ObjectTally();
        await directory.WriteAsync(BackupFile.NameOf(shard), async file =>
        {
            while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
            {
                sha.AppendData(reader.Piece.Span);
                objects.Saw(reader.Rows.AsSpan());
                file.Write(reader.Piece.Span);
            }
        }).ConfigureAwait(false);
        return new Copied(BackupFile.Of(reader, sha), reader.Check.Header!, objects);
    }

    private int ShardOf(Key key)
    {
        var place = RoutingKey.Of(key.Span, _manifest.Configuration.Limits.Hashing);
        return _manifest.Configuration.Shards.First(shard => shard.Range.Contains(place)).Shard;
    }

    internal sealed record Copied(BackupFile File, BackupHeader Header, ObjectTally Objects);
}
