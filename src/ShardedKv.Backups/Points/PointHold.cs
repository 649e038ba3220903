using ShardedKv.Backups.Targets;
using ShardedKv.Storage.Files;

namespace ShardedKv.Backups.Points;

/// <summary>A small file in the target that keeps a point from being deleted while it is read or built on.</summary>
/// <remarks>
/// <para>Whoever holds a point writes the file first and reads the manifest afterwards. Whoever deletes a point deletes
/// the manifest first and looks for holds afterwards. So one of them always notices the other.</para>
/// <para>The holder writes a file with a new name every minute. A file that the cluster has seen for much longer was
/// left by a crash. That needs no wall clock, and no agreement between clocks.</para>
/// <para>The files lie beside the manifests. A folder of their own could be created by a reader, with rights that
/// shut the nodes out.</para>
/// </remarks>
internal sealed class PointHold : IDisposable
{
    /// <summary>A file that has been there for this long is deleted.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    private const string Mark = "hold.";

    private static readonly TimeSpan RenewInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CallTimeMax = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Queue<string> _files = new();
    private readonly IBackupTarget _target;
    private readonly TimeProvider _time;
    private readonly string _name;
    private readonly ITimer _timer;
    private long _renewedAt;
    private long _renewals;
    private int _isRenewing;
    private volatile bool _hasLapsed;
    private bool _isReleased;

    /// <param name="read">The point whose layers are needed; null if there is none.</param>
    /// <param name="written">The point that is being written; null for a reader.</param>
    /// <exception cref="BackupException">The target has refused.</exception>
    public PointHold(
        IBackupTarget target, Guid cluster, PointId? read, PointId? written, TimeProvider time,
        CancellationToken cancellation)
    {
        (_target, _time, _renewedAt) = (target, time, time.GetTimestamp());
        _name = $"{PointName.ManifestsOf(cluster)}{Mark}{read}.{written}.{Guid.NewGuid():n}";
        Write(cancellation);
        _timer = time.CreateTimer(hold => ((PointHold)hold!).RenewSoon(), this, RenewInterval, RenewInterval);
    }

    /// <summary>Whether it may have been taken for a leftover at some time.</summary>
    public bool HasLapsed => _hasLapsed || _time.GetElapsedTime(Volatile.Read(ref _renewedAt)) > Lifetime / 2;

    /// <summary>An unfinished manifest counts as a hold of no point, so that it too is deleted after a crash.</summary>
    public static List<Held> List(IBackupTarget target, Guid cluster, CancellationToken cancellation)
    {
        var beginning = PointName.ManifestsOf(cluster) + Mark;
        return
        [
            .. from file in target.List(PointName.ManifestsOf(cluster), cancellation)
               let isHold = file.Name.StartsWith(beginning, StringComparison.Ordinal)
               where isHold || file.Name.EndsWith(Durably.UnfinishedSuffix, StringComparison.Ordinal)
               let ids = (isHold ? file.Name[beginning.Length..] : "").Split('.')
               select new Held(file.Name, PointId.Parse(ids[0]), PointId.Parse(ids.ElementAtOrDefault(1) ?? "")),
        ];
    }

    public void Renew() => Try(cancellation =>
    {
        if (!_isReleased)
        {
            Write(cancellation);
        }

        // Two files stay, so that a listing during a renewal finds one of them.
        while (_files.Count > 2)
        {
            _target.Delete([_files.Dequeue()], cancellation);
        }
    });

    public void Dispose()
    {
        _timer.Dispose();
        Try(cancellation =>
        {
            var files = _files.ToArray();
            _isReleased = true;
            _files.Clear();
            _target.Delete(files, cancellation);
        });
    }

    private void RenewSoon()
    {
        if (Interlocked.Exchange(ref _isRenewing, 1) == 0)
        {
            _ = Blocking.RunAsync(() =>
            {
                Renew();
                Volatile.Write(ref _isRenewing, 0);
            });
        }
    }

    private void Write(CancellationToken cancellation)
    {
        var name = $"{_name}.{_renewals++}";
        using var file = _target.Create(name, cancellation);
        file.Write("A backup or a restore is using this point.\n"u8);
        file.Commit();
        _files.Enqueue(name);
        _hasLapsed = HasLapsed;
        Volatile.Write(ref _renewedAt, _time.GetTimestamp());
    }

    private void Try(Action<CancellationToken> work)
    {
        lock (_gate)
        {
            using var limit = new CancellationTokenSource(CallTimeMax);
            try
            {
                work(limit.Token);
            }
            catch (Exception failure) when (failure is BackupException or OperationCanceledException)
            {
                // A renewal is tried again, and the cluster deletes a file that stays behind.
            }
        }
    }

    internal sealed record Held(string File, PointId? Read, PointId? Written);
}
