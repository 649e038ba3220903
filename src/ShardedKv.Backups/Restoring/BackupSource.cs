using ShardedKv.Backups.Points;
using ShardedKv.Backups.Single;
using ShardedKv.Backups.Targets;
using ShardedKv.Storage.Files;

namespace ShardedKv.Backups.Restoring;

/// <summary>A place that has a single backup or restore points. The methods block, and throw
/// <see cref="BackupException"/>.</summary>
internal sealed class BackupSource(BackupRepository repository, OptionNames names, TimeProvider time) : IDisposable
{
    private const int ManifestsAskedMax = 8;

    private PointHold? _hold;

    public BackupRepository Repository => repository;

    public OptionNames Names => names;

    /// <summary>Whether it is the directory of a single backup.</summary>
    public bool IsSingle => IsDirectory && File.Exists(Path.Combine(repository.Address, BackupManifest.FileName));

    /// <summary>A directory without points is most likely a single backup that was interrupted.</summary>
    private bool MayBeSingle =>
        IsSingle || (IsDirectory && !Directory.Exists(Path.Combine(repository.Address, PointName.AllManifests)));

    private bool IsDirectory => repository.Target is DirectoryTarget;

    /// <param name="key">The key to use without a file; null for none.</param>
    /// <exception cref="BackupException">The address or the key is not valid.</exception>
    public static BackupSource Open(string address, string? keyFile, BackupKey? key, OptionNames names)
    {
        try
        {
            key = keyFile is null ? key : BackupKey.Load(GivenPath.Of(keyFile).Path);
            return new(new BackupRepository(BackupTargets.Open(address), key), names, TimeProvider.System);
        }
        catch (BackupException invalid)
        {
            throw new BackupException(BackupFailure.Invalid, invalid.Message + ".", invalid);
        }
    }

    /// <summary>Whether nothing was ever backed up here. A directory that does not exist may be a missing mount, so it
    /// counts as unreadable.</summary>
    public bool IsEmpty(CancellationToken cancellation) => IsDirectory && !Directory.Exists(repository.Address)
        ? throw new BackupTargetException($"{repository.Address} cannot be used: there is no such directory")
        : !IsSingle && repository.Points(null, cancellation) is []
            && !repository.Target.List(PointName.AllLayers, cancellation).Any()
            && !(IsDirectory && Directory.EnumerateFiles(repository.Address, BackupFile.AnyName).Any());

    /// <param name="limit">For each cluster.</param>
    /// <returns>Cluster by cluster, the oldest of each first, and the points that the limit has left out.</returns>
    public (List<BackupInfo> Backups, List<PointName> Older) List(
        string? cluster, int limit, CancellationToken cancellation)
    {
        if (MayBeSingle)
        {
            return ([Single(null, cluster).Manifest().Describe()], []);
        }

        var clusters = PointChoice.OfCluster(Points(cancellation), cluster).GroupBy(point => point.Cluster).ToList();
        var described = clusters.SelectMany(points => RestorePoint
            .Describe(repository, points.Reverse().Take(limit), Read, cancellation).AsEnumerable().Reverse());
        return ([.. described], [.. clusters.SelectMany(points => points.SkipLast(limit))]);

        (PointManifest?, string?) Read(PointName point) => repository.TryRead(point, cancellation);
    }

    /// <summary>Reads the manifest of a backup. A restore point is held until this source is disposed.</summary>
    /// <inheritdoc cref="PointChoice.Of" path="/param"/>
    public StoredBackup Read(string? at, string? cluster, bool withDescendants, CancellationToken cancellation)
    {
        if (MayBeSingle)
        {
            return Single(at, cluster).Read() with { Names = names };
        }

        var choice = Choice(Points(cancellation), cancellation);
        var point = choice.Of(at, cluster, withDescendants);
        if (PointId.Parse(at ?? "") is null
            && new LifeSigns(repository.Target, point.Cluster, cancellation).ReadMark()?.Covers(point) == true)
        {
            throw new BackupException(
                BackupFailure.Invalid,
                $"two clusters have written restore points under the id {point.Cluster}, as copies of the same disks "
                + $"do, and {point.Id} may be of either. Give a point's id with {names.At}. {names.List} shows which "
                + "node took each point.");
        }

        Release();
        try
        {
            _hold = new PointHold(repository.Target, point.Cluster, point.Id, null, time, cancellation);
        }
        catch (BackupTargetException)
        {
            // The reader may have no right to write. It then notices if the point is deleted before it is done.
        }

        return RestorePoint.Read(repository, point, choice.NewestOf(point.Cluster), cancellation) with { Names = names };
    }

    /// <returns>Cluster by cluster, the oldest of each first, and at least one.</returns>
    public List<PointName> Points(CancellationToken cancellation) =>
        repository.Points(null, cancellation) is [_, ..] points
            ? points
            : throw new BackupException(BackupFailure.Refused, $"{repository.Address} has no restore points.");

    /// <remarks>A damaged manifest must not hide that its cluster has replaced an older one, so earlier ones are
    /// asked.</remarks>
    public PointChoice Choice(List<PointName> points, CancellationToken cancellation) => new(
        points,
        newest => points.Where(point => point.Cluster == newest.Cluster).Reverse().Take(ManifestsAskedMax)
            .Select(point => repository.TryRead(point, cancellation).Manifest)
            .FirstOrDefault(manifest => manifest is not null)?.Ancestors ?? [],
        names)
    {
        KeyFaultOf = point => KeyFaultOf(point, cancellation),
        StampOf = cluster => repository.StampOf(cluster, cancellation),
    };

    /// <summary>Says for an operator that only one cluster writes under each id again.</summary>
    /// <param name="cluster">The beginning of a cluster's id; null for any.</param>
    /// <returns>The clusters for which a copy had been noticed.</returns>
    public List<Guid> ResolveCopies(string? cluster, CancellationToken cancellation)
    {
        var resolved = new List<Guid>();
        foreach (var points in PointChoice.OfCluster(Points(cancellation), cluster).GroupBy(point => point.Cluster))
        {
            var files = new LifeSigns(repository.Target, points.Key, cancellation);
            if (files.ReadMark() is { ResolvedAt: null } mark)
            {
                files.Write(mark with { ResolvedAt = points.Last().Clock ?? TimeSpan.Zero });
                resolved.Add(points.Key);
            }
        }

        return resolved;
    }

    /// <summary>Looks below an empty target, whose path may be one level off.</summary>
    /// <returns>A file of a backup; null if there is none among the first files.</returns>
    public string? FindStray(CancellationToken cancellation)
    {
        const int filesMax = 10_000;
        var below = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 4 };
        var files = IsDirectory
            ? Directory.EnumerateFiles(repository.Address, "*", below)
            : repository.Target.List("", cancellation).Select(file => $"{repository.Address}/{file.Name}");
        return files.Take(filesMax).FirstOrDefault(file => Path.GetExtension(file) is ".rows" or ".skvb"
            || Path.GetFileName(file).Contains(".after.", StringComparison.Ordinal));
    }

    /// <summary>Lets the cluster delete the point that was read.</summary>
    public void Release()
    {
        _hold?.Dispose();
        _hold = null;
    }

    public void Dispose()
    {
        Release();
        repository.Dispose();
    }

    private BackupKeyException? KeyFaultOf(PointName point, CancellationToken cancellation)
    {
        try
        {
            repository.ManifestOf(point, cancellation);
            return null;
        }
        catch (BackupException failure) when (failure is BackupKeyException or BackupDamageException)
        {
            return failure as BackupKeyException;
        }
    }

    private BackupDirectory Single(string? at, string? cluster)
    {
        var directory = BackupDirectory.Open(repository.Address);
        var refused = at is not null ? names.At : cluster is not null ? names.Cluster : null;
        return refused is null ? directory : throw new BackupException(
            BackupFailure.Invalid, $"{refused} is for scheduled backups, and {directory.Path} is a single backup.");
    }
}
