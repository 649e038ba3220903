using ShardedKv.Storage.Logs;

namespace ShardedKv.Storage.Tests.Logs;

/// <summary>A log in a process without file descriptors, and on a disk that is running out of room.</summary>
public sealed class LogShortageTests : LogSpec
{
    [Fact]
    public async Task A_directory_that_cannot_be_opened_is_no_failed_sync_and_is_synced_before_the_next_write()
    {
        var log = Open(LogModel.Small with { WriteBytesMax = 10_000 });
        await Append(log, "a", 1, Bytes(1, 9_000));
        Disk.Fault = (step, _) =>
            step == DiskStep.SyncDirectory ? throw new IOException("Too many open files", 24) : DiskFault.None;

        var rolling = await Fails(log, log.AppendAsync([LogModel.Write("a", 2, Bytes(2, 9_000))]));
        var next = await Fails(log, log.AppendAsync([LogModel.Write("b", 1, Bytes(3, 10))]));
        Assert.Equal((LogFailure.InputOutput, LogFailure.InputOutput), (rolling.Failure, next.Failure));
        Assert.Null(log.Status.Failure);

        Disk.Fault = (_, _) => DiskFault.None;
        Assert.Equal(1, await Highest(log, "a"));
        Disk.Done.Clear();
        await Append(log, "a", 2, Bytes(2, 9_000));

        Assert.Equal(DiskStep.SyncDirectory, Disk.Done[0].Step);
        Assert.Equal([1, 2], await Numbers(Reopen(), "a"));
    }

    [Fact]
    public async Task A_log_that_saves_space_gives_back_what_is_deleted_and_still_takes_its_largest_write()
    {
        const int segment = 1 << 20, small = segment / 16;
        var log = Open(new SegmentedLogOptions { SegmentBytes = segment, WriteBytesMax = segment / 2 });
        await Append(log, "idle", 1, Bytes(0, 100));
        for (var n = 1; n <= 25; n++)
        {
            await Append(log, "busy", n, Bytes(n, 100_000));
        }

        await Delete(log, "busy", 25);
        Assert.Equal(3, log.Status.Segments);

        log.SaveSpace(true);
        var settled = log.SettledAsync();
        while (!settled.IsCompleted)
        {
            log.RunWriterOnce();
        }

        Assert.InRange(Disk.TotalBytes, small, 2 * small);
        await Append(log, "busy", 26, Bytes(26, 500_000));
        var again = Reopen();
        Assert.Equal([1], await Numbers(again, "idle"));
        Assert.Equal([26], await Numbers(again, "busy"));
    }
}
