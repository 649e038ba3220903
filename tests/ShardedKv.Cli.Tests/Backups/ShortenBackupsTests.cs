using ShardedKv.Backups.Points;
using ShardedKv.Backups.Targets;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary><c>skv backups shorten</c>, which needs only the names of the files in a target.</summary>
[Trait("Category", "Long")]
public sealed class ShortenBackupsTests : IDisposable
{
    private readonly TestFolder _folder = new();

    private string Target => _folder.Sub("target");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task It_shortens_the_retention_of_exactly_one_cluster()
    {
        var (own, other) = (AddPoint(), AddPoint());
        string[] shorten = ["backups", "shorten", "--from", Target, "--keep-for"];

        var ambiguous = await SkvProcess.RunAsync([.. shorten, "2d"]);
        var invalid = await SkvProcess.RunAsync([.. shorten, "0s", "--of-cluster", $"{own.Cluster}"]);
        var done = await SkvProcess.RunAsync([.. shorten, "2d", "--of-cluster", $"{own.Cluster}"]);
        var longer = await SkvProcess.RunAsync([.. shorten, "3d", "--of-cluster", $"{own.Cluster}"]);

        Assert.Equal((2, 2, 0, 0), (ambiguous.Code, invalid.Code, done.Code, longer.Code));
        Assert.StartsWith("shortened: 1 restore points", done.Output, StringComparison.Ordinal);
        Assert.StartsWith("nothing to shorten", longer.Output, StringComparison.Ordinal);
        Assert.Equal((2, 30), (RetentionOf(own.Cluster).Of(own).Days, RetentionOf(other.Cluster).Of(other).Days));
    }

    private Retention RetentionOf(Guid cluster) => new(new DirectoryTarget(Target), cluster, default);

    private PointName AddPoint()
    {
        var point = PointName.At(TimeSpan.FromSeconds(1), Guid.NewGuid(), PointId.At(DateTimeOffset.UtcNow, 1), null);
        Directory.CreateDirectory(Path.Combine(Target, PointName.ManifestsOf(point.Cluster)));
        RetentionOf(point.Cluster).Record(TimeSpan.FromDays(30), newest: null);
        File.WriteAllText(Path.Combine(Target, point.Manifest), "");
        return point;
    }
}
