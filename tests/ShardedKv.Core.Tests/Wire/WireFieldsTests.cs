using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Tests.Wire;

public sealed class WireFieldsTests
{
    [Fact]
    public void The_last_occurrence_counts_and_unknown_fields_are_ignored()
    {
        // Field 1 twice, field 2, field 3 as a fixed-size number, field 100, and field 4 without bytes.
        var message = Convert.FromHexString("0801" + "08AC02" + "12026162" + "1D01020304" + "A00607" + "2200");
        var fields = new WireFields(message);

        Assert.Equal((300, "6162"), (fields.Number(1), Convert.ToHexString(fields.Bytes(2).Span)));
        Assert.Equal(0, fields.BytesOrNull(4)?.Length);
    }

    [Fact]
    public void An_absent_field_is_zero_empty_or_null()
    {
        var fields = new WireFields(default);

        Assert.Equal((0, 0, 0), (fields.Format(), fields.Number(2), fields.Bytes(2).Length));
        Assert.Null(fields.BytesOrNull(2));
        Assert.Null(fields.Id(2));
    }

    [Theory]
    [InlineData("0A00"), InlineData("0A000801"), InlineData("0D01020304")]
    [InlineData("08"), InlineData("08011205"), InlineData("0001"), InlineData("0802"), InlineData("0800")]
    public void A_wrong_type_a_cut_message_or_an_unknown_format_is_refused(string message) =>
        Assert.Throws<CoreFormatException>(() => new WireFields(Convert.FromHexString(message)).Format());
}
