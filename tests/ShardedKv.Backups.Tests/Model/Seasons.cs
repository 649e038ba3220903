using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Scheduling;

namespace ShardedKv.Backups.Tests.Model;

/// <summary>Alternates storms with calm days, after which all must have healed. Wrong clocks stay wrong.</summary>
internal sealed class Seasons(BackupWorld world)
{
    private static readonly BackupPolicy Policy = BackupWorld.Policy;

    /// <summary>The longest time between two points, with a wall clock that stands still.</summary>
    private static readonly TimeSpan GapMax = (Policy.Interval * 1.1) + BackupWorld.StepMax;

    /// <summary>Shard 0 changes so rarely that only the rereading finds its damage.</summary>
    public static void WriteSome(BackupWorld world)
    {
        if (world.Random.Next(500) is < 200 and var luck)
        {
            world.Cluster.Write(luck == 0 ? 0 : luck < 20 ? 1 : 2);
        }
    }

    public void Run(TimeSpan time)
    {
        world.Run(Policy.KeepFor * 1.5 * world.Random.NextDouble(), () => WriteSome(world));
        world.Run(GapMax);
        for (var season = 0; world.Activities.Now < time; season++)
        {
            new Storm(world).Run(TimeSpan.FromDays(2 + (8 * world.Random.NextDouble())));
            Calm();
            (season % 2 == 0 ? (Action)DamageNewest : FillTarget)();
        }
    }

    private void Calm()
    {
        world.Note("calm");
        if (world.KeepFor != Policy.KeepFor)
        {
            world.KeepFor = Policy.KeepFor;
            world.RestartAll();
        }

        // The operator follows the note, if there is one.
        world.Run(GapMax);
        if (world.Leader.Scheduler.Schedule.Note() is not null)
        {
            world.Note("confirmation");
            world.Shorten(Policy.KeepFor);
        }

        world.Run(Policy.KeepFor + Policy.RereadEvery!.Value + (4 * GapMax), () => WriteSome(world));

        var (points, now) = (world.Ledger.Present, world.Activities.Now);
        world.Check(world.Leader.Scheduler.Schedule.Warning(Policy) is null, "the warning has not ended");
        world.Check(world.Leader.Scheduler.Schedule.Note() is null, "the note has not ended");
        world.Check(now - points[^1].Cut.At <= GapMax, "points are no longer taken");
        world.Check(now - points[0].Cut.At <= Policy.KeepFor + (2 * GapMax), $"{points[0].Id} has not expired");
        world.Check(points.Count <= (Policy.KeepFor / Policy.Interval) + 3, $"there are {points.Count} points");

        // The layers of the points that have just expired stay until the next pass.
        var recent = world.Ledger.All.Values.Take(points[0].Number).TakeLast(2);
        var needed = points.Concat(recent).SelectMany(point => point.Layers.Append(point.File));
        var records = world.Storage.Names.FindAll(
            name => name.StartsWith(Retention.FolderOf(world.Cluster.Id), StringComparison.Ordinal));
        var left = world.Storage.Names.Except(needed).Except(records.Take(1)).FirstOrDefault();
        world.Check(left is null, $"{left} is left over");
        world.Check(!world.Ledger.IsDamaged(points[^1]), "the newest point is still damaged");
        CheckListing();
    }

    /// <summary>Every point that is listed as sound restores, unless the cluster has not come across its damage.
    /// </summary>
    private void CheckListing(string? found = null)
    {
        using var source = new BackupSource(world.RepositoryOf(null), OptionNames.CommandLine, TimeProvider.System);
        foreach (var info in source.List(null, int.MaxValue, default).Backups.Where(info => info.Fault is null))
        {
            world.Check(!world.Ledger.All[info.Id].Layers.Contains(found ?? ""), $"{info.Id} is listed as sound");
            world.Visit(
                new Machine(world.Activities, world.Renewals),
                visitor => visitor.RestoreAsync(new RestoreOptions { At = info.Id }, loads: true));
        }

        world.AssertSound();
    }

    private void DamageNewest()
    {
        var files = world.Ledger.Present[^1].RowsFilesOf(world.Random.Next(ModelCluster.ShardCount)).ToList();
        var file = files[world.Random.Next(files.Count)];
        world.Note("damage of the newest point");
        world.Storage.Damage(file, (Harm)world.Random.Next(3));
        world.Run(Policy.RereadEvery!.Value + GapMax);

        world.Check(!world.Ledger.IsDamaged(world.Ledger.Present[^1]), $"{file} has not been replaced");
        CheckListing(world.Storage.DamageRead.Contains(file) ? file : null);
    }

    private void FillTarget()
    {
        var before = world.Ledger.All.Count;
        world.Note("full target");
        world.Storage.Capacity = world.Storage.Bytes;
        world.Cluster.Write(0);
        world.Run(Policy.KeepFor + GapMax, until: () => world.Ledger.All.Count > before);

        world.Check(world.Ledger.All.Count > before, "expired points have not made room in the full target");
        world.AssertSound();
        world.Storage.Capacity = null;
    }
}
