using System.Collections.Immutable;
using System.Diagnostics;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The newest restore points in a target. However many ask, one thread at most reads it. Any thread.</summary>
internal sealed class RestorePointList(BackupSettings settings)
{
    private const int PointsMax = 20;

    /// <summary>Each request to S3 costs money, and every open console asks again and again.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ReadTimeMax = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();
    private Task<Listing>? _reading;
    private long _readAt;

    /// <summary>A manifest never changes, so only those of new points are read.</summary>
    private Dictionary<PointName, (PointManifest? Manifest, string? Fault)> _known = [];

    public Task<Listing> ReadAsync(Guid cluster)
    {
        lock (_gate)
        {
            if (_reading is null || (_reading.IsCompleted && Stopwatch.GetElapsedTime(_readAt) > KeptFor))
            {
                _reading = Blocking.RunAsync(() => Read(cluster));
            }

            return _reading;
        }
    }

    private Listing Read(Guid cluster)
    {
        using var limit = new CancellationTokenSource(ReadTimeMax);
        try
        {
            using var repository = new BackupRepository(BackupTargets.Open(settings.Target), settings.Key);
            var names = repository.Points(cluster, limit.Token);
            var newest = names.TakeLast(PointsMax).Reverse().ToList();
            _known = newest.ToDictionary(name => name, name => _known.GetValueOrDefault(name) is ({ }, _) known
                ? known
                : repository.TryRead(name, limit.Token));
            var described = RestorePoint.Describe(repository, newest, name => _known[name], limit.Token);
            return new Listing([.. described], names.Count, null);
        }
        catch (BackupException failure)
        {
            return Listing.Failed(failure.Message);
        }
        catch (OperationCanceledException)
        {
            return Listing.Failed($"the target did not answer within {ReadTimeMax.TotalSeconds} s");
        }
        finally
        {
            _readAt = Stopwatch.GetTimestamp();
        }
    }

    /// <param name="Newest">The newest first.</param>
    /// <param name="Fault">Why the target could not be read; null if it could.</param>
    public sealed record Listing(ImmutableArray<BackupInfo> Newest, int Count, string? Fault)
    {
        public static Listing Failed(string fault) => new([], 0, fault);
    }
}
