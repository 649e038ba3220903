using ShardedKv.Core.Collections;

namespace ShardedKv.Core.Tests.Collections;

public sealed class FieldTextTests
{
    public static TheoryData<object, string> Fields => new()
    {
        { "dave ü", "dave ü" },
        { "[1]", "[1]" },
        { -17, "-17" },
        { ulong.MaxValue, "18446744073709551615" },
        { DayOfWeek.Tuesday, "2" },
        { -0.1, "-0.1" },
        { double.NaN, "NaN" },
        { 19.90m, "19.9" },
        { -100m, "-100" },
        { 0m, "0" },
        { new DateTimeOffset(2027, 1, 31, 15, 5, 0, TimeSpan.FromHours(1)), "2027-01-31T14:05:00Z" },
        { new TimeOnly(1, 30), "01:30:00" },
        { new DateOnly(2027, 1, 31), "2027-01-31" },
        { new Guid("ff000000-0000-0000-0000-000000000001"), "ff000000-0000-0000-0000-000000000001" },
        { ("a\"b", 7, (new DateOnly(2027, 1, 31), 1.5m)), """["a\"b",7,"2027-01-31",1.5]""" },
    };

    [Theory, MemberData(nameof(Fields), DisableDiscoveryEnumeration = true)]
    public void A_field_is_shown_as_text_that_finds_it_again(object field, string text)
    {
        var (index, encoded) = (IndexOf(field.GetType()), FieldEncoding.Encode(field)!);

        Assert.Equal(text, FieldText.Format(index, encoded));
        Assert.Equal(encoded, FieldText.Parse(index, text).Bytes);
    }

    [Fact]
    public void A_tuple_may_lack_its_last_items_and_a_bool_is_a_word()
    {
        var index = IndexOf(typeof((string, bool, int)));

        Assert.Equal(FieldEncoding.Encode("dave"), FieldText.Parse(index, "dave").Bytes);
        Assert.Equal(FieldEncoding.Encode(("dave", true)), FieldText.Parse(index, """["dave", true]""").Bytes);
        Assert.Equal(FieldEncoding.Encode(("dave", (int?)null)), FieldText.Parse(index, """["dave", null]""").Bytes);
    }

    [Theory]
    [InlineData(typeof(int), "1.5"), InlineData(typeof(decimal), "1,5"), InlineData(typeof(DateTime), "1/2/2027")]
    [InlineData(typeof(TimeSpan), "5"), InlineData(typeof((int, int)), "[1,2,3]"),
        InlineData(typeof((int, int)), "[1,")]
    public void Text_that_is_ambiguous_or_of_another_type_is_refused(Type type, string text) =>
        Assert.Throws<ArgumentException>(() => FieldText.Parse(IndexOf(type), text));

    [Fact]
    public void Any_bytes_can_be_shown()
    {
        var random = new Random(87);
        foreach (var field in Fields.Select(row => row[0]))
        {
            for (var length = 0; length < 60; length++)
            {
                var bytes = new byte[length];
                random.NextBytes(bytes);
                Assert.NotNull(FieldText.Format(IndexOf(field.GetType()), bytes));
            }
        }
    }

    private static StoredIndex IndexOf(Type type) =>
        new(1, "i", $"unique {FieldEncoding.KindOf(type)}", IsComplete: true);
}
