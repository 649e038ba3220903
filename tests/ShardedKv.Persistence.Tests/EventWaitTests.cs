using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Tests;

public sealed class EventWaitTests : ProjectionSpec
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(500);

    [Fact]
    public async Task Neither_another_slice_nor_a_later_event_holds_it_up()
    {
        var other = Enumerable.Range(0, 9).Select(id => $"p{id}")
            .First(id => ProjectionKeys.SliceOf(id, 2) != ProjectionKeys.SliceOf("stuck", 2));
        await WriteAsync("stuck", 1, 3);
        await WriteAsync(other, 1, 2);
        Projections.Start(Log(
            (envelope, transaction) =>
                envelope.SequenceNr == 3 ? throw new FormatException("bad") : AppendAsync(envelope, transaction),
            slices: 2));
        await FailureAsync();
        Start();

        await Projections.WaitForEventAsync("log", other, 2, Patience);
        await Projections.WaitForEventAsync("log", "stuck", 2, Patience);

        Assert.Equal((Numbers(2), Numbers(2)), (await LogOfAsync(other), await LogOfAsync("stuck")));
        var late = await Assert.ThrowsAsync<TimeoutException>(
            () => Projections.WaitForEventAsync("log", "stuck", 3, 4 * Moment));
        Assert.Contains("FormatException: bad", late.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_event_without_the_tag_stands_for_the_tagged_ones_before_it()
    {
        Projections.Start(Log());
        await Projections.PauseAsync("log");
        await WriteAsync("p", 1, 1, tag: "other");
        await WriteAsync("p", 2, 2);
        await WriteAsync("p", 3, 3, tag: "other");

        await Projections.WaitForEventAsync("log", "p", 1, Patience);
        await Assert.ThrowsAsync<TimeoutException>(() => Projections.WaitForEventAsync("log", "p", 3, Moment));
        var waiting = Projections.WaitForEventAsync("log", "p", 3, Patience);
        await Projections.ResumeAsync("log");
        await waiting;

        Assert.Equal("2,", await LogOfAsync("p"));
    }

    [Fact]
    public async Task An_event_that_was_never_persisted_is_an_error_at_once()
    {
        Projections.Start(Log());
        await WriteAsync("p", 1, 1);

        await Projections.WaitForEventAsync("log", "new", 0, Patience);
        await Assert.ThrowsAsync<KvPersistenceException>(() => Projections.WaitForEventAsync("log", "p", 2, Patience));
        await Assert.ThrowsAsync<KvPersistenceException>(() => Projections.WaitForEventAsync("log", "q", 1, Patience));
        await Assert.ThrowsAsync<KvPersistenceException>(() => Projections.WaitForEventAsync("typo", "p", 1, Patience));
    }
}
