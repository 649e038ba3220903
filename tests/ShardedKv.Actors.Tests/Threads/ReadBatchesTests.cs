using ShardedKv.Actors.Replicas;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Threads;

public sealed class ReadBatchesTests
{
    private readonly Clock _time = new();
    private readonly Queue<Action> _tasks = [];
    private readonly List<ReadKeys<int>> _answered = [];
    private readonly ReadBatches<int> _batches;
    private Action? _duringNextAnswer;
    private int _reads;

    public ReadBatchesTests() => _batches = new(_tasks.Enqueue, Answer, _time);

    [Fact]
    public void Reads_that_arrive_during_a_task_share_the_next_one_and_its_latest_time()
    {
        Add(1);
        _duringNextAnswer = () =>
        {
            Add(3);
            Assert.Empty(_tasks);
        };

        RunAll();

        Assert.Equal([[1], [2, 3, 4]], Origins());
        Assert.Equal(new LogTime(4), _answered[1].Now);
    }

    [Theory]
    [InlineData(1, 1), InlineData(0, ReadBatches<int>.ReadsPerTask)]
    public void Reads_do_not_wait_for_a_task_that_is_slow_nor_when_they_are_many(int milliseconds, int reads)
    {
        Add(1);
        _duringNextAnswer = () =>
        {
            _time.Milliseconds += milliseconds;
            Add(reads);
            Assert.Single(_tasks);
        };

        RunAll();

        Assert.Equal([1, reads], _answered.Select(batch => batch.Reads.Length));
    }

    [Fact]
    public void A_backlog_is_spread_over_tasks_and_reads_under_a_lease_stay_apart()
    {
        Add(ReadBatches<int>.ReadsPerTask + 1);
        Add(2, new Term(7));
        Add(1);

        RunAll();

        Assert.Equal(
            [(ReadBatches<int>.ReadsPerTask, null), (1, null), (2, new Term(7)), (1, (Term?)null)],
            _answered.Select(batch => (batch.Reads.Length, batch.Lease)));
        Assert.Equal(Enumerable.Range(1, _reads), Origins().SelectMany(batch => batch));
    }

    [Fact]
    public void A_task_that_fails_leaves_no_later_read_unanswered()
    {
        Add(1);
        _duringNextAnswer = () =>
        {
            Add(1);
            throw new ObjectDisposedException("store");
        };

        Assert.Throws<ObjectDisposedException>(RunAll);
        RunAll();

        Assert.Equal([[1], [2]], Origins());
    }

    private void Add(int count, Term? lease = null)
    {
        for (var i = 0; i < count; i++)
        {
            _batches.Add(new([new(++_reads, new Get(Key.FromText("k")))], lease) { Now = new LogTime(_reads) });
        }
    }

    private void Answer(ReadKeys<int> batch)
    {
        _answered.Add(batch);
        Interlocked.Exchange(ref _duringNextAnswer, null)?.Invoke();
    }

    private void RunAll()
    {
        while (_tasks.TryDequeue(out var task))
        {
            task();
        }
    }

    private int[][] Origins() => [.. _answered.Select(batch => batch.Reads.Select(read => read.Origin).ToArray())];

    private sealed class Clock : TimeProvider
    {
        public long Milliseconds { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => Milliseconds;
    }
}
