using ShardedKv.Storage.Logs.Disk;

namespace ShardedKv.Storage.Tests.Logs;

public sealed class DeletedFilesTests
{
    [Fact]
    public async Task Each_file_is_closed_on_another_thread()
    {
        var deleted = new DeletedFiles(TimeSpan.FromMilliseconds(1));
        for (var round = 0; round < 50; round++)
        {
            var file = new OpenFile();
            deleted.Add(file);
            Assert.Equal("log-deleter", await file.Closer.Task.WaitAsync(TimeSpan.FromSeconds(30)));
            await Task.Delay(round % 3);
        }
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

    private sealed class OpenFile : IDisposable
    {
        public TaskCompletionSource<string?> Closer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => Closer.SetResult(Thread.CurrentThread.Name);
    }
}
