using System.Collections.Concurrent;
using Akka.Dispatch;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Threads;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Tests.Journals;

/// <summary>The replicas of a node write to their shared log together, and go on together.</summary>
public sealed class GroupCommitTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly string _folder = Directory.CreateTempSubdirectory("skv-log-turns-").FullName;
    private readonly SegmentedLog _log;
    private readonly GroupCommit _turns;

    public GroupCommitTests()
    {
        _log = SegmentedLog.Open(_folder, new SegmentedLogOptions { SegmentBytes = 1 << 20, WriteBytesMax = 1 << 19 });
        _turns = new GroupCommit(_log);
        GroupCommit.BatchCompletionsOf(_log);
    }

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(100)]
    public void Every_write_wakes_the_writer_however_many_turns_are_ahead_of_it(int ahead)
    {
        using var written = new SemaphoreSlim(0);

        // The writer may be awake for one write by chance, but not for all of them.
        for (var number = 1; number <= 20; number++)
        {
            using (RequestThreads.Begin())
            {
                for (var turn = 0; turn < ahead; turn++)
                {
                    RequestThreads.Run(new ActionRunnable(() => { }));
                }

                _turns.Append(WriteOf("g1", number), _ => written.Release());
            }

            Assert.True(written.Wait(Patience), $"Write {number} was not answered.");
        }
    }

    [Fact]
    public void The_replicas_of_one_sync_are_all_answered_before_any_of_them_goes_on()
    {
        var seen = new ConcurrentQueue<string>();
        using var isHeld = new SemaphoreSlim(0);
        using var mayWrite = new ManualResetEventSlim();
        using var done = new CountdownEvent(2);
        _log.BeforeBatch = () =>
        {
            isHeld.Release();
            mayWrite.Wait(Patience);
        };
        _turns.Append(WriteOf("g0", 1), _ => { });
        Assert.True(isHeld.Wait(Patience));

        Append("g1");
        Append("g2");
        mayWrite.Set();

        Assert.True(done.Wait(Patience));
        Assert.Equal(["g1 is answered", "g2 is answered", "g1 goes on", "g2 goes on"], seen);
        Assert.Equal(2, _log.Status.Batches);

        void Append(string group) => _turns.Append(WriteOf(group, 1), _ =>
        {
            seen.Enqueue($"{group} is answered");
            RequestThreads.Run(new ActionRunnable(() =>
            {
                seen.Enqueue($"{group} goes on");
                done.Signal();
            }));
        });
    }

    private static LogWrite WriteOf(string group, long number) =>
        new(group, [new LogEvent(number, new byte[] { 1 }, new byte[] { 2 })]);
}
