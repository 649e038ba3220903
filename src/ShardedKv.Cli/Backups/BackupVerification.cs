using System.Collections.Immutable;
using System.Security.Cryptography;
using ShardedKv.Cli.Progress;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Node.Http;
using ShardedKv.Raft;

namespace ShardedKv.Cli.Backups;

/// <summary>Reads a whole backup and refuses it unless every byte is as it was written.</summary>
internal static class BackupVerification
{
    private const int FilesAtOnce = 4;

    /// <exception cref="DamagedBackupException">A file is missing, or not what the manifest says.</exception>
    public static async Task<VerifiedBackup> RunAsync(
        BackupDirectory directory, ProgressView view, CancellationToken cancellation, Key? prefix = null)
    {
        var manifest = await ManifestOfAsync(directory, cancellation).ConfigureAwait(false);
        CheckShards(directory, manifest);
        var survey = new BackupSurvey(manifest.Configuration, prefix);
        await view.RunAsync(
            "verifying the backup", manifest.Shards.Sum(shard => shard.Bytes), "bytes", meter => Parallel.ForEachAsync(
            manifest.Shards,
            new ParallelOptions { MaxDegreeOfParallelism = FilesAtOnce, CancellationToken = cancellation },
            async (file, token) => await VerifyAsync(directory, manifest, file, survey, meter, token)
                .ConfigureAwait(false))).ConfigureAwait(false);
        var revisions = manifest.Shards.ToImmutableDictionary(file => file.Shard, file => file.Revision);
        return new VerifiedBackup(
            $"backup {manifest.Backup}", manifest.Backup, manifest.Taken, manifest.Configuration, revisions, directory,
            survey)
        {
            IsConsistent = manifest.Consistent,
        }.Selected();
    }

    /// <exception cref="DamagedBackupException">The manifest is not as it was written.</exception>
    public static async Task<BackupManifest> ManifestOfAsync(BackupDirectory directory, CancellationToken cancellation)
    {
        if (new FileInfo(directory.ManifestFile).Length > BackupManifest.BytesMax)
        {
            throw new DamagedBackupException(
                directory.ManifestFile, BackupManifest.BytesMax, "it is too large to be a manifest");
        }

        var bytes = await File.ReadAllBytesAsync(directory.ManifestFile, cancellation).ConfigureAwait(false);
        return BackupManifest.Read(directory.ManifestFile, bytes);
    }

    /// <returns>Null if the configuration's shards cover all keys and are the listed ones.</returns>
    public static string? FaultOfShards(ConfigurationDocument configuration, IEnumerable<int> listed) =>
        ConfigurationRules.Fault(
        [
            .. configuration.Shards.Select(
                shard => new ShardAssignment(shard.Range, new ShardId(shard.Shard), new GroupId(shard.Group))),
        ])
        ?? (listed.Order().SequenceEqual(configuration.Shards.Select(shard => shard.Shard).Order())
            ? null
            : "its list of files does not match the shards in its configuration");

    private static void CheckShards(BackupDirectory directory, BackupManifest manifest)
    {
        var fault = FaultOfShards(manifest.Configuration, manifest.Shards.Select(file => file.Shard));
        if (fault is null && manifest.Shards.Any(file => file.File != BackupFile.NameOf(file.Shard)))
        {
            fault = "a file name does not match its shard";
        }

        if (fault is not null)
        {
            throw new DamagedBackupException(directory.ManifestFile, 0, fault);
        }
    }

    private static async Task VerifyAsync(
        BackupDirectory directory, BackupManifest manifest, BackupFile file, BackupSurvey survey, IMeter meter,
        CancellationToken cancellation)
    {
        var path = directory.FileOf(file.File);
        try
        {
            var stream = directory.Read(file.File);
            await using (stream.ConfigureAwait(false))
            {
                if (stream.Length != file.Bytes)
                {
                    throw new DamagedBackupException(
                        path, Math.Min(stream.Length, file.Bytes), $"it has {stream.Length} bytes, and the manifest says {file.Bytes}");
                }

                await VerifyAsync(manifest, file, path, stream, survey, meter, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DamagedBackupException(path, 0, failure.Message);
        }
    }

    private static async Task VerifyAsync(
        BackupManifest manifest, BackupFile file, string path, FileStream stream, BackupSurvey survey, IMeter meter,
        CancellationToken cancellation)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var reader = new ExportReader(stream, path);
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
            sha.AppendData(reader.Piece.Span);
            survey.Saw(file.Shard, reader.Rows);
            meter.Add(reader.Piece.Length);
        }

        var (header, sum) = (reader.Check.Header!, reader.Check.Sum);
        var shard = manifest.Configuration.Shards.Single(shard => shard.Shard == file.Shard);
        if (header.Cluster.Value != manifest.Configuration.Cluster || header.Shard.Value != file.Shard || header.Range != shard.Range
            || header.Revision.Value != file.Revision || sum.Rows != file.Rows || BackupFile.HashOf(sum) != file.Hash)
        {
            throw new DamagedBackupException(
                path, 0, "it is intact, but it is not the file that the manifest describes");
        }

        if (Convert.ToHexStringLower(sha.GetHashAndReset()) != file.Sha256)
        {
            throw new DamagedBackupException(path, 0, "its SHA-256 does not match the manifest");
        }
    }
}
