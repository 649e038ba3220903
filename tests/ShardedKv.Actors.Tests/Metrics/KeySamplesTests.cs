using ShardedKv.Actors.Metrics;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Metrics;

public sealed class KeySamplesTests
{
    private static readonly Key Hot = Key.FromText("hot");

    private readonly KeySamples _samples = new();
    private readonly Random _chance = new(1);

    [Theory, InlineData(100, 0.001), InlineData(200_000, 0.25)]
    public void A_key_with_a_fifth_of_the_requests_is_found_with_its_rates(int perSecond, double tolerance)
    {
        var (read, write) = (new Get(Hot), new Put(Hot, new byte[1]));
        Get[] others = [.. Enumerable.Range(0, 1_000).Select(number => new Get(Key.FromText($"cold{number}")))];
        for (var request = 0; request < 5 * perSecond; request++)
        {
            KvRequest next = (request % 10) switch { 0 => read, 5 => write, _ => others[request % 1_000] };
            Answer(100 + (request / perSecond), next);
        }

        var busiest = _samples.Busiest(105, KeyRange.All, count: 3)[0];

        Assert.Equal(Hot, Key.Of(busiest.Key));
        Assert.Equal(1, busiest.RequestsPerSecond / (perSecond / 5), tolerance);
        Assert.Equal(1, busiest.WritesPerSecond / (perSecond / 10), tolerance);
        Assert.Empty(_samples.Busiest(110, KeyRange.All, count: 3));
    }

    [Fact]
    public void Keys_inside_larger_requests_count_and_locks_ranges_and_other_prefixes_do_not()
    {
        for (var second = 100; second < 105; second++)
        {
            Answer(second, new GetMany([Hot, Hot]));
            Answer(second, new GetLock(Hot));
            Answer(second, new Scan(KeyRange.All));
            Answer(second, new Get(Key.FromText("other")));
        }

        Assert.Equal(2, Assert.Single(_samples.Busiest(105, KeyRange.Prefix("h"), count: 9)).RequestsPerSecond, 0.001);
    }

    private void Answer(long second, KvRequest request) => _samples.Answered(second, _chance.NextInt64(), request);
}
