using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Requests;

public sealed class RevisionTests
{
    [Theory, InlineData("17"), InlineData("v17")]
    public void A_revision_is_read_from_its_text_or_its_number(string text) =>
        Assert.Equal(new Revision(17), Revision.Parse(text));

    [Theory, InlineData(null), InlineData(""), InlineData("v"), InlineData("-1"), InlineData("vv1"), InlineData("1.0")]
    public void Other_text_is_refused(string? text)
    {
        Assert.False(Revision.TryParse(text, null, out _));
        Assert.Throws<FormatException>(() => Revision.Parse(text!));
    }
}
