using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Tests.Model;

namespace ShardedKv.Backups.Tests.Histories;

/// <summary>A target that several clusters use, and the time, which passes in whole seconds.</summary>
internal sealed class SharedTarget
{
    private readonly Interleaving _clock;

    public SharedTarget(int seed)
    {
        Random = new Random(seed);
        _clock = new Interleaving(Random);
        Storage = new ModelStorage(_clock, new Random(seed), "s3://model");
        Storage.Deleted += (file, machine) =>
        {
            if (machine.IsNode && PointName.Parse(file) is { } point)
            {
                Deletions.Add((Sites.Single(site => site.Has(machine)), point));
            }
        };
    }

    public Random Random { get; }

    public ModelStorage Storage { get; }

    public List<Site> Sites { get; } = [];

    /// <summary>Who has written each point, by its id.</summary>
    public Dictionary<string, Site> Takers { get; } = [];

    public List<(Site By, PointName Point)> Deletions { get; } = [];

    public List<PointName> Points => new BackupRepository(Storage.TargetOf(null), null).Points(null, default);

    public Machine NewMachine(bool isNode) => new(_clock, []) { IsNode = isNode };

    public BackupSource NewSource()
    {
        var machine = NewMachine(isNode: false);
        return new(new BackupRepository(Storage.TargetOf(machine), null), OptionNames.CommandLine, machine);
    }

    /// <summary>What <c>restore-on-start = on</c> restores.</summary>
    public StoredBackup Newest()
    {
        using var source = NewSource();
        return StartChoice.Newest.Read(source, "", default)!;
    }

    public async Task RunAsync(int seconds, Action? eachSecond = null)
    {
        for (var second = 0; second < seconds; second++)
        {
            eachSecond?.Invoke();
            _clock.Now += TimeSpan.FromSeconds(1);
            foreach (var site in Sites.Where(site => site.IsRunning))
            {
                await site.PassSecondAsync();
            }
        }
    }
}
