using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Tests;

public sealed class WriteNumbersTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Bursts_beyond_one_session_use_the_same_sessions_again()
    {
        var numbers = new WriteNumbers(_time);
        var sessions = new HashSet<Guid>();

        for (var burst = 0; burst < 5; burst++)
        {
            var writes = Enumerable.Range(0, 3 * WriteNumbers.SpanMax).Select(_ => numbers.Take()).ToList();
            sessions.UnionWith(writes.Select(write => End(write, isAnswered: true).Client));
        }

        Assert.Equal(3, sessions.Count);
    }

    [Fact]
    public void A_session_ends_with_an_unanswered_write_and_with_its_time()
    {
        var numbers = new WriteNumbers(_time);

        var (first, second) = (End(numbers.Take(), isAnswered: true), End(numbers.Take(), isAnswered: false));
        var third = End(numbers.Take(), isAnswered: true);
        _time.Add(WriteNumbers.SessionTimeMax * 1.1);

        Assert.Equal(new WriteNumber(first.Client, Value: 2, Done: 1), second);
        Assert.Distinct([first.Client, third.Client, numbers.Take().Number.Client]);
    }

    private static WriteNumber End(WriteNumbers.Taken write, bool isAnswered)
    {
        write.IsAnswered = isAnswered;
        write.Dispose();
        return write.Number;
    }
}
