using ShardedKv.Backups.Points;

namespace ShardedKv.Backups.Tests.Model;

/// <param name="Earlier">How many points had been published when the attempt began.</param>
internal sealed record Attempt(int Earlier);

/// <summary>What the model knows of a point that has been published.</summary>
/// <param name="Number">Counts the points in the order of their publication.</param>
internal sealed record KnownPoint(int Number, PointName Name, PointManifest Manifest, Cut Cut, Attempt Attempt)
{
    public string Id { get; } = Name.Id.ToString();

    public string File { get; } = Name.Manifest;

    /// <summary>The setting under which it was taken, or a shorter one that an operator has confirmed since.</summary>
    public TimeSpan KeepFor { get; set; }

    public HashSet<string> Layers { get; } = [.. Manifest.Files()];

    /// <summary>Of two points whose attempts overlap, neither is the later one.</summary>
    public bool IsAfter(KnownPoint other) => other.Number < Attempt.Earlier;

    public IEnumerable<string> RowsFilesOf(int shard) => Manifest.Shards[shard].Layers
        .Select(layer => PointName.LayerFile(Name.Cluster, layer.Point, shard, LayerPart.Rows));
}

/// <summary>Knows the truth about each point, and checks each file that is published or deleted.</summary>
internal sealed class Ledger
{
    private readonly BackupWorld _world;
    private readonly BackupRepository _repository;
    private readonly Dictionary<string, (Cut Cut, Attempt Attempt)> _expected = [];
    private readonly List<KnownPoint> _unexpired = [];

    public Ledger(BackupWorld world)
    {
        (_world, _repository) = (world, world.RepositoryOf(null));
        world.Storage.Written += Written;
        world.Storage.Deleted += Deleted;
    }

    /// <summary>All points that there have ever been, by their ids.</summary>
    public Dictionary<string, KnownPoint> All { get; } = [];

    /// <summary>The points in the target, in the order of their publication.</summary>
    public List<KnownPoint> Present => _unexpired.FindAll(point => _world.Storage.Has(point.File));

    public Attempt BeginAttempt() => new(All.Count);

    public void Expect(string point, Cut cut, Attempt attempt) => _expected[point] = (cut, attempt);

    public void Confirm(TimeSpan keepFor) =>
        _unexpired.ForEach(point => point.KeepFor = point.KeepFor < keepFor ? point.KeepFor : keepFor);

    public bool IsDamaged(KnownPoint point, int shard) =>
        _world.Storage.Damaged.Contains(point.File) || point.RowsFilesOf(shard).Any(_world.Storage.Damaged.Contains);

    public bool IsDamaged(KnownPoint point) =>
        Enumerable.Range(0, ModelCluster.ShardCount).Any(shard => IsDamaged(point, shard));

    private void Written(string file)
    {
        if (PointName.Parse(file) is not { } name)
        {
            return;
        }

        name = name with { Bytes = _world.Storage.SizeOf(file) };
        var (cut, attempt) = _expected[name.Id.ToString()];
        var point = new KnownPoint(All.Count, name, _repository.ManifestOf(name, default), cut, attempt)
        {
            KeepFor = _world.KeepFor,
        };
        var following = _repository.Points(name.Cluster, default).SkipWhile(other => other.Id != name.Id).Skip(1);
        _world.Check(
            !following.Any(other => point.IsAfter(All[other.Id.ToString()])),
            $"the new point {point.Id} is ordered before an earlier one");
        All.Add(point.Id, point);
        _unexpired.Add(point);
        foreach (var shard in point.Manifest.Shards.Where(shard => !IsDamaged(point, shard.Shard)))
        {
            _world.Check(HasItsState(point, shard), $"shard {shard.Shard} of {point.Id} is not as it was at the cut");
        }
    }

    private bool HasItsState(KnownPoint point, PointShard shard)
    {
        try
        {
            return ModelCluster.TextOf(_repository.RowsOf(point.Name.Cluster, shard, default))
                .SequenceEqual(ModelCluster.TextOf(point.Cut.Shards[shard.Shard].Rows.Values));
        }
        catch (BackupException)
        {
            return point.RowsFilesOf(shard.Shard).Any(_world.Storage.Unreadable.Contains);
        }
    }

    private void Deleted(string file, Machine machine)
    {
        var user = _unexpired.Find(point => point.Layers.Contains(file) && _world.Storage.Has(point.File)
            && !_world.Storage.Damaged.Contains(point.File));
        _world.Check(user is null, $"{file} was deleted, although {user?.Id} needs it");

        // A point that an operator has deleted stays among the unexpired ones: retention is not to blame for its gap.
        if (machine.IsNode && _unexpired.Find(point => point.File == file) is { } expired)
        {
            var edge = _world.Activities.Now - (expired.KeepFor > _world.KeepFor ? expired.KeepFor : _world.KeepFor);
            _unexpired.Remove(expired);
            _world.Check(
                _unexpired.Any(point => point.Cut.At <= edge && !expired.IsAfter(point)),
                $"{expired.Id} of {expired.Cut.At} was deleted, although it is needed to go back to {edge}");
            _unexpired.RemoveAll(point => expired.IsAfter(point) && !_world.Storage.Has(point.File)
                && !_unexpired.Exists(earlier => point.IsAfter(earlier) && _world.Storage.Has(earlier.File)));
        }
    }
}
