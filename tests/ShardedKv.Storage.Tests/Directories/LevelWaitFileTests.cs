using ShardedKv.Core.Configurations;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Storage.Tests.Directories;

public sealed class LevelWaitFileTests : IDisposable
{
    private const int Level = 51;

    private static readonly TimeSpan Waited = TimeSpan.FromHours(20);

    private readonly TestFolder _folder = new();

    public LevelWaitFileTests()
    {
        Reopen();
        LevelWaitFile.Save(_folder.Path, Level, Waited);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_wait_outlives_a_restart()
    {
        Reopen();

        Assert.Equal(Waited, LevelWaitFile.Load(_folder.Path, Level));
    }

    [Fact]
    public void A_later_version_neither_counts_the_wait_nor_deletes_it()
    {
        Assert.Null(LevelWaitFile.Load(_folder.Path, Level + 1));

        Assert.Equal(Waited, LevelWaitFile.Load(_folder.Path, Level));
    }

    [Fact]
    public void The_wait_is_void_after_an_earlier_version_has_started()
    {
        Assert.Null(LevelWaitFile.Load(_folder.Path, Level - 1));

        Assert.Null(LevelWaitFile.Load(_folder.Path, Level));
    }

    [Fact]
    public void A_damaged_wait_begins_again()
    {
        var path = Path.Combine(_folder.Path, LevelWaitFile.Name);
        File.WriteAllText(path, File.ReadAllText(path).Replace("72000000", "92000000", StringComparison.Ordinal));

        Assert.Null(LevelWaitFile.Load(_folder.Path, Level));
    }

    private void Reopen() => DataDirectory.Open(_folder.Path, new NodeName("n1")).Dispose();
}
