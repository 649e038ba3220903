using System.Diagnostics;
using ShardedKv.Storage.Logs;
using ShardedKv.Storage.Logs.Disk;

namespace ShardedKv.Storage.Tests.Logs;

public sealed class DeletedFilesTests : IDisposable
{
    private const int Step = DeletedFiles.StepBytes;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Each_file_is_shortened_step_by_step_and_closed_on_another_thread()
    {
        var deleted = new DeletedFiles(TimeSpan.FromMilliseconds(1));
        for (var round = 0; round < 50; round++)
        {
            var file = new OpenFile();
            deleted.Add(file);
            Assert.Equal("log-deleter", await file.Closer.Task.WaitAsync(Patience));
            Assert.Equal([3 * Step, 2 * Step, Step], file.Lengths);
            await Task.Delay(round % 3);
        }
    }

    [Fact]
    public async Task A_file_that_cannot_be_shortened_is_closed()
    {
        var file = new OpenFile { Refuses = true };

        new DeletedFiles(TimeSpan.FromMilliseconds(1)).Add(file);

        Assert.Equal("log-deleter", await file.Closer.Task.WaitAsync(Patience));
    }

    [Fact]
    public void A_file_beyond_the_limit_is_closed_at_once_and_all_are_closed_on_request()
    {
        var deleted = new DeletedFiles(TimeSpan.FromHours(1));
        OpenFile[] files = [.. Enumerable.Range(0, DeletedFiles.OpenMax + 1).Select(_ => new OpenFile())];

        Array.ForEach(files, deleted.Add);
        Assert.Equal([files[^1]], files.Where(file => file.Closer.Task.IsCompleted));

        deleted.CloseAll();
        Assert.All(files, file => Assert.True(file.Closer.Task.IsCompleted));
    }

    [SkippableFact]
    public async Task A_deleted_segment_is_shortened_unless_a_copy_of_the_directory_has_a_hard_link_to_it()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "deleted files are shortened only on Linux");
        var files = new DiskLogFiles(Directory.CreateDirectory(directory.Of("journal")).FullName);
        files.Create("linked", 3 * Step).Dispose();
        using var alone = files.Create("alone", 3 * Step);
        using (var link = Process.Start("ln", [files.PathOf("linked"), directory.Of("copy")]))
        {
            await link.WaitForExitAsync();
        }

        files.DeleteInBackground("linked");
        files.DeleteInBackground("alone");

        await RocksDb.RocksStores.UntilAsync(() => alone.Length == Step, () => "the file is not shortened");
        Assert.Equal(3 * Step, new FileInfo(directory.Of("copy")).Length);
        Assert.Empty(files.Names());
    }

    [SkippableFact]
    public async Task A_replay_goes_on_when_the_segment_that_it_has_open_is_deleted_and_shortened()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "deleted files are shortened only on Linux");
        const int Events = 6;
        var options = new SegmentedLogOptions { SegmentBytes = 2 * Step, WriteBytesMax = Step };
        using var log = SegmentedLog.Open(directory.Of("journal"), options);
        var busy = 0;
        for (var n = 1; n <= Events; n++)
        {
            await log.AppendAsync([LogModel.Write("idle", n, new[] { (byte)n })]);
            await WriteAndDeleteAsync();
        }

        var segment = Path.Combine(directory.Of("journal"), "0000000000000001.seg");
        using var first = File.OpenHandle(segment, share: FileShare.ReadWrite | FileShare.Delete);
        var found = new List<byte>();

        await log.ReplayAsync("idle", 1, long.MaxValue, long.MaxValue, (sequence, bytes) =>
        {
            found.Add(bytes[0]);
            if (sequence == 1)
            {
                CleanAsync().GetAwaiter().GetResult();
            }
        });

        Assert.Equal([1, 2, 3, 4, 5, 6], found);

        async Task WriteAndDeleteAsync()
        {
            await log.AppendAsync([LogModel.Write("busy", ++busy, new byte[1 << 20])]);
            await log.DeleteAsync("busy", busy);
        }

        async Task CleanAsync()
        {
            while (File.Exists(segment))
            {
                Assert.True(busy < 200, "the first segment is not deleted");
                await WriteAndDeleteAsync();
                await log.SettledAsync();
            }

            await RocksDb.RocksStores.UntilAsync(
                () => RandomAccess.GetLength(first) <= Step, () => "the first segment is not shortened");
        }
    }

    private sealed class OpenFile : ILogFile
    {
        public TaskCompletionSource<string?> Closer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public List<long> Lengths { get; } = [];

        public bool Refuses { get; init; }

        public long Length => Lengths.LastOrDefault(4 * Step);

        public void SetLength(long bytes) => Lengths.Add(Refuses ? throw new IOException("refused") : bytes);

        public int Read(long offset, Span<byte> into) => throw new InvalidOperationException("deleted");

        public void Write(long offset, ReadOnlySpan<byte> bytes) => throw new InvalidOperationException("deleted");

        public void Sync() => throw new InvalidOperationException("deleted");

        public void Dispose() => Closer.SetResult(Thread.CurrentThread.Name);
    }
}
