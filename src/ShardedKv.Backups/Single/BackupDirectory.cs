using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Requests;
using ShardedKv.Storage.Files;

namespace ShardedKv.Backups.Single;

/// <summary>The directory of a single backup: a file for each shard, and a manifest.</summary>
internal sealed class BackupDirectory(string path)
{
    /// <summary>For whoever makes one of a cluster that has an encryption key.</summary>
    public const string NotEncrypted =
        "This backup is not encrypted, although the cluster has an encryption key. Protect its directory, or take a "
        + "restore point instead.";

    private const int OpenShardsMax = 256;

    // The files whose SHA-256 has been checked. Later reads still check every block, and the sum of the rows.
    private readonly ConcurrentDictionary<BackupFile, bool> _hashed = [];

    public string Path => path;

    private string ManifestFile => FileOf(BackupManifest.FileName);

    /// <exception cref="BackupException">There is something already, or the directory cannot be made.</exception>
    public static BackupDirectory Create(string path)
    {
        var full = !BackupTargets.IsUrl(path) ? FullPathOf(path) : throw new BackupException(
            BackupFailure.Invalid,
            "a single backup is written to a directory, not to a URL. For S3, set sharded-kv.backup.target.");
        try
        {
            var fault = File.Exists(full) ? "is a file"
                : Directory.Exists(full) && Directory.EnumerateFileSystemEntries(full).Any() ? "exists and is not empty"
                : null;
            Durably.CreateDirectory(fault is null
                ? full
                : throw new BackupException(BackupFailure.Disk, $"{full} {fault}; choose a new directory."));
            return new BackupDirectory(full);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new BackupException(BackupFailure.Disk, $"{full} cannot be used: {failure.Message}");
        }
    }

    /// <exception cref="BackupException">There is no manifest.</exception>
    public static BackupDirectory Open(string path)
    {
        var directory = new BackupDirectory(FullPathOf(path));
        return File.Exists(directory.ManifestFile)
            ? directory
            : throw new BackupException(
                BackupFailure.Damaged,
                Directory.Exists(directory.Path)
                    ? $"{directory.Path} has no {BackupManifest.FileName} and no restore points: "
                        + "it is not a backup, or the backup was interrupted."
                    : $"there is no directory {directory.Path}, so it is not a backup.");
    }

    /// <summary>Makes sure that no other backup writes here, by creating the file that will become the manifest.
    /// </summary>
    /// <exception cref="BackupException">Another one has come first, or the disk has refused.</exception>
    public void Claim()
    {
        var claim = ManifestFile + Durably.UnfinishedSuffix;
        try
        {
            PrivateFiles.CreateHandle(claim, FileMode.CreateNew, FileShare.None).Dispose();
            if (File.Exists(ManifestFile))
            {
                Patiently.Delete(claim);
                throw new IOException("It has another backup.");
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            var reason = File.Exists(claim) ? "Another backup is being written there." : failure.Message;
            throw new BackupException(BackupFailure.Disk, $"the backup cannot be written: {path}: {reason}");
        }
    }

    /// <summary>Deletes the files of a backup that has claimed the directory and failed, so that it can be repeated.
    /// </summary>
    public void Discard()
    {
        try
        {
            Array.ForEach(Directory.GetFiles(path, BackupFile.AnyName), Patiently.Delete);
            Patiently.Delete(ManifestFile + Durably.UnfinishedSuffix);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The failure of the backup itself is the one to report.
        }
    }

    /// <summary>Calls <paramref name="fill"/> with an empty file, which is durable when this returns.</summary>
    /// <exception cref="BackupException">The disk has refused.</exception>
    public async Task WriteAsync(string name, Func<IBackupUpload, Task> fill)
    {
        try
        {
            using var target = new DirectoryTarget(path);
            using var file = target.Create(name, CancellationToken.None);
            await fill(file).ConfigureAwait(false);
            file.Commit();
        }
        catch (BackupTargetException refused)
        {
            throw new BackupException(
                BackupFailure.Disk, $"the backup cannot be written: {refused.InnerException?.Message}");
        }
    }

    /// <exception cref="BackupException">The manifest is not as it was written.</exception>
    public BackupManifest Manifest() => BackupManifest.Read(ManifestFile, Guarded(ManifestFile, () =>
        new FileInfo(ManifestFile).Length <= BackupManifest.BytesMax
            ? File.ReadAllBytes(ManifestFile)
            : throw new BackupDamageException(
                ManifestFile, BackupManifest.BytesMax, "it is too large to be a manifest")));

    /// <exception cref="BackupException">The manifest is not as it was written.</exception>
    public StoredBackup Read()
    {
        var manifest = Manifest();
        var fault = StoredBackup.FaultOfShards(manifest.Configuration, manifest.Shards.Select(file => file.Shard))
            ?? (manifest.Shards.All(file => file.File == BackupFile.NameOf(file.Shard))
                ? null
                : "a file name does not match its shard");
        var files = fault is null
            ? manifest.Shards.ToDictionary(file => file.Shard)
            : throw new BackupDamageException(ManifestFile, 0, fault);
        return new StoredBackup(
            $"backup {manifest.Backup}", manifest.Backup, manifest.Taken, manifest.Configuration,
            manifest.Shards.ToImmutableDictionary(file => file.Shard, file => (file.Revision, file.Rows)),
            (shard, cancellation) => RowsAsync(files[shard], cancellation), OpenShardsMax)
        {
            IsConsistent = manifest.Consistent,
            Access = manifest.Access,
            RequiresLogin = manifest.Configuration.RequiresLogin,
        };
    }

    /// <summary>After the last rows, the file is checked against its description.</summary>
    public async IAsyncEnumerable<ImmutableArray<BackupRow>> RowsAsync(
        BackupFile file, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var name = FileOf(file.File);
        await using var stream = Guarded(name, () => new FileStream(
            name, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0,
            FileOptions.SequentialScan));
        if (stream.Length != file.Bytes)
        {
            throw new BackupDamageException(
                name, Math.Min(stream.Length, file.Bytes),
                $"it has {stream.Length} bytes, and the manifest says {file.Bytes}");
        }

        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var isHashed = _hashed.ContainsKey(file);
        var reader = new ExportReader((buffer, _) => new(Guarded(name, () => stream.Read(buffer.Span))), name);
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
            cancellation.ThrowIfCancellationRequested();
            sha.AppendData(isHashed ? default : reader.Piece.Span);
            yield return reader.Rows;
        }

        var found = BackupFile.Of(reader, sha) with { Keys = file.Keys, HasLocalEntries = file.HasLocalEntries };
        if (found with { Sha256 = isHashed ? file.Sha256 : found.Sha256 } != file)
        {
            throw new BackupDamageException(name, 0, "it is intact, but it is not the file that the manifest describes");
        }

        _hashed[file] = true;
    }

    private static string FullPathOf(string path) => path.Length > 0
        ? System.IO.Path.GetFullPath(path)
        : throw new BackupException(BackupFailure.Invalid, "the path of the backup is empty.");

    private static T Guarded<T>(string file, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new BackupDamageException(file, 0, failure.Message);
        }
    }

    private string FileOf(string name) => System.IO.Path.Combine(path, name);
}
