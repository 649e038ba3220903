using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using static ShardedKv.Engine.Tests.Groups.GroupUnderTest;

namespace ShardedKv.Engine.Tests.Groups;

public sealed class IncrementTests
{
    [Theory]
    [InlineData("41", 1, 42)]
    [InlineData("-3", 3, 0)]
    [InlineData("007", -10, -3)]
    [InlineData("+5", 0, 5)]
    [InlineData("9223372036854775806", 1, long.MaxValue)]
    [InlineData("-9223372036854775807", -1, long.MinValue)]
    [InlineData("9223372036854775807", long.MinValue, -1)]
    public void It_adds_to_the_number_that_stands_there_and_stores_the_sum_as_text(string value, long by, long sum)
    {
        var group = Serving(shards: 1);
        group.Apply(Put(1, "k", value));

        Assert.Equal(new Counted(new Revision(2), sum), group.Apply(Count(2, by)));

        Assert.Equal($"{sum}@v2", group.Text("k"));
    }

    [Fact]
    public void An_absent_key_counts_as_zero_and_the_same_again_is_answered_the_same()
    {
        var group = Serving(shards: 1);

        var replies = group.ApplyAll(Count(1, 1), Count(2, 5), Count(2, 5), Count(1, 1));
        group.Reopen();

        Assert.Equal([new Counted(new Revision(1), 1), new Counted(new Revision(2), 6), new Counted(new Revision(2), 6), new Counted(new Revision(1), 1)], replies);
        Assert.Equal(new Counted(new Revision(2), 6), group.Apply(Count(2, 5)));
        Assert.Equal("6@v2", group.Text("k"));
    }

    [Theory]
    [InlineData("", "empty")]
    [InlineData("many", "'many'")]
    [InlineData("4\t", "0x3409")]
    [InlineData(" 4", "' 4'")]
    [InlineData("4.0", "'4.0'")]
    [InlineData("9223372036854775808", "'9223372036854775808'")]
    [InlineData("a text that is longer than what a refusal shows", "'a text that is longer than what ...'")]
    public void What_is_no_number_stays_and_is_named(string value, string named)
    {
        var group = Serving(shards: 1);
        group.Apply(Put(1, "k", value));

        var refused = Assert.IsType<Rejected>(group.Apply(Count(2, 1)));
        group.Reopen();

        Assert.Equal((
            RejectReason.NotANumber,
            $"the key's value is {named}, which is not a signed 64-bit decimal integer; "
            + "nothing was changed"), (refused.Reason, refused.Detail));
        Assert.Equal(refused, group.Apply(Count(2, 1)));
        Assert.Equal($"{value}@v1", group.Text("k"));
    }

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(long.MinValue, -1)]
    [InlineData(-2, long.MinValue)]
    public void A_sum_beyond_64_bits_changes_nothing(long value, long by)
    {
        var group = Serving(shards: 1);
        group.Apply(Count(1, value));

        var refused = Assert.IsType<Rejected>(group.Apply(Count(2, by)));

        Assert.Equal((
            RejectReason.NumberRange,
            $"the key's value is '{value}', and the sum would overflow a signed 64-bit integer; "
            + "nothing was changed"), (refused.Reason, refused.Detail));
        Assert.Equal($"{value}@v1", group.Text("k"));
    }

    [Fact]
    public void Its_bounds_are_those_of_every_write()
    {
        var group = Serving(new StoreLimits(ValueBytesMax: 1), shards: 1);

        Assert.Equal(new Counted(new Revision(1), 9), group.Apply(Count(1, 9)));

        Assert.Equal(RejectReason.ValueBounds, Assert.IsType<Rejected>(group.Apply(Count(2, 1))).Reason);
        Assert.Equal("9@v1", group.Text("k"));
    }

    private static Command Count(long sequence, long by) => Of(sequence, new Increment(Key.FromText("k"), by));
}
