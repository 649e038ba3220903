using ShardedKv.Storage.Logs.Disk;

namespace ShardedKv.Storage.Tests.Logs;

public sealed class PreparedAppendsTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void The_zeros_ahead_of_the_appends_overwrite_nothing_and_never_extend_the_file()
    {
        var random = new Random(1);
        var written = new byte[(1 << 20) + 5];
        random.NextBytes(written);
        var folder = Directory.CreateDirectory(directory.Of("journal")).FullName;

        using (var file = new DiskLogFiles(folder).Create("segment", written.Length))
        {
            for (var end = 0; end < written.Length;)
            {
                var bytes = Math.Min(random.Next(1, 40_000), written.Length - end);
                file.Write(end, written.AsSpan(end, bytes));
                file.PrepareAppends(end += bytes);
            }
        }

        Assert.Equal(written, File.ReadAllBytes(Path.Combine(folder, "segment")));
    }
}
