using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Operations;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Backups;

/// <summary>Which point and which keys are restored, and where revisions go on afterwards.</summary>
public sealed class RestoreChoiceTests : IDisposable
{
    private static readonly Guid Lost = new("aaaaaaaa-0000-0000-0000-000000000000");
    private static readonly DateTimeOffset Noon = new(2027, 1, 31, 12, 0, 0, 250, TimeSpan.Zero);

    private static readonly PointName[] Points =
        [.. Enumerable.Range(0, 3).Select(minute => new PointName(Lost, PointId.At(Noon.AddMinutes(minute), 7), null))];

    private readonly BackupFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(null, 2)]
    [InlineData("20270131T120100250Z-0007", 1)]
    [InlineData("2027-01-31T12:01", 1)]
    [InlineData("2027-01-31 12:01:00 UTC", 1)]
    [InlineData("2027-01-31T12:01:00.249Z", 0)]
    [InlineData("2027-01-31T13:01:30+01:00", 1)]
    public void A_time_means_the_last_point_until_then(string? at, int expected) =>
        Assert.Equal(Points[expected], Choose(Points, at, null));

    [Theory]
    [InlineData("2027-01-31T11:59", "The oldest is of 2027-01-31 12:00:00 UTC")]
    [InlineData("20270131T120100250Z-0008", "there is no restore point")]
    [InlineData("01/02/2027", "is neither the id")]
    [InlineData("2027-13-31T12:00", "is neither the id")]
    public void Anything_else_is_refused(string at, string expected) => Assert.Contains(
        expected, Assert.Throws<BackupException>(() => Choose(Points, at, null)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void The_points_of_a_new_cluster_are_not_taken_for_those_of_the_lost_one()
    {
        PointName[] both = [.. Points, new(Guid.Empty, PointId.At(Noon.AddHours(1), 0), null)];

        Assert.Equal(BackupFailure.Invalid, Assert.Throws<BackupException>(() => Choose(both, null, null)).Failure);
        Assert.Equal(Points[2], Choose(both, null, "AAAA"));
        Assert.Equal(Points[2], Choose(both, null, $"{Lost:n}"));
        Assert.Equal(Points[2], Choose(both, "2027-01-31T12:30", null));
    }

    [Fact]
    public async Task A_prefix_brings_back_its_keys_and_leaves_all_others_alone()
    {
        await using var store = await StoreInProcess.StartAsync(3);
        StoreRows.Fill(store, 30);
        await _folder.BackUpAsync(store, "b");
        store.Put("key-12", "wrong");
        store.Put("key-2", "newer");

        var result = await _folder.RestoreAsync(store, "b", overwrite: true, prefix: "key-1");

        Assert.Equal((11, 0), (result.Rows, result.Different.Length));
        Assert.StartsWith("value of key-12@", store.Text("key-12"), StringComparison.Ordinal);
        Assert.StartsWith("newer@", store.Text("key-2"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_later_restore_of_the_same_backup_starts_above_what_the_earlier_one_can_have_reached()
    {
        await using var source = await StoreInProcess.StartAsync(1);
        source.Put("a", "A");
        await _folder.BackUpAsync(source, "b");
        await using var target = await StoreInProcess.StartAsync(1);
        _folder.Age = TimeSpan.FromHours(1);

        await _folder.RestoreAsync(target, "b");
        target.Put("new", "N");

        Assert.Equal($"N@v{RestorePlan.RevisionGap + 3_600_000_000 + 3}", target.Text("new"));
    }

    private static PointName Choose(PointName[] points, string? at, string? cluster) =>
        new PointChoice(points, _ => [], OptionNames.CommandLine).Of(at, cluster);
}
