using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Requests;

public sealed class MessageContentTests
{
    private static readonly Key Cart = Key.FromText("cart");
    private static readonly Revision Third = new(3);

    [Fact]
    public void Messages_are_equal_exactly_if_their_content_is()
    {
        Assert.All(Messages("book").Zip(Messages("book"), Messages("boot")), messages =>
        {
            Assert.Equal(messages.First, messages.Second);
            Assert.Equal(messages.First.GetHashCode(), messages.Second.GetHashCode());
            Assert.NotEqual(messages.First, messages.Third);
        });
    }

    [Fact]
    public void The_options_of_a_request_count_too()
    {
        var put = new Put(Cart, "book"u8.ToArray());

        Assert.NotEqual(put, put with { Key = Key.FromText("other") });
        Assert.NotEqual(put, put with { Id = RequestId.FromText("1") });
        Assert.NotEqual(put, put with { ExpiresAfter = TimeSpan.FromSeconds(1) });
        Assert.NotEqual(new GetMany([Cart]), new GetMany([Cart]) { Tier = ReadTier.Eventual });
        Assert.NotEqual(new Transaction([], [put], []), new Transaction([], [], [put]));
    }

    [Fact]
    public void Messages_print_their_content() => Assert.All(Messages("book"), message =>
    {
        Assert.Contains("book", $"{message}", StringComparison.Ordinal);
        Assert.DoesNotContain("System.", $"{message}", StringComparison.Ordinal);
    });

    [Fact]
    public void Members_that_are_not_set_are_left_out()
    {
        Assert.Equal("Put { Key = cart, Value = \"book\" }", $"{new Put(Cart, "book"u8.ToArray())}");
        Assert.Equal("Done { Revision = v3 }", $"{new Done(Third)}");
        Assert.Equal("Batch { Operations = [] }", $"{new Batch(default)}");
    }

    [Fact]
    public void A_printed_message_is_one_short_line()
    {
        Assert.Equal("IfValue { Value = \"a\\u000a\\u001b\" }", $"{new IfValue("a\n\e"u8.ToArray())}");
        Assert.Equal("IfValue { Value = 0xFF00 }", $"{new IfValue(new byte[] { 0xFF, 0 })}");
        Assert.Equal(
            $"IfValue {{ Value = \"{new string('€', 10)}\"... (3000 bytes) }}",
            $"{new IfValue(Encoding.UTF8.GetBytes(new string('€', 1000)))}");
        Assert.Contains("cart, and 992 more]", $"{new GetMany([.. Enumerable.Repeat(Cart, 1000)])}");
    }

    private static object[] Messages(string text)
    {
        var value = Encoding.UTF8.GetBytes(text);
        var (put, found) = (new Put(Cart, value), new Found(value, Third));
        return
        [
            put,
            new Append(Cart, value),
            new Overwrite(Cart, value),
            new PutHash(Cart, value),
            new CompareAndSet(Cart, new IfAbsent(), value),
            new CompareAndSet(Cart, new IfValue(value), default),
            new CompareAndDelete(Cart, new IfValue(value)),
            new Batch([put]),
            new PutMany([put]),
            new GetMany([Cart, Key.FromText(text)]),
            new Transaction([new Compare(Cart, new IfValue(value))], [], []),
            new Transaction([], [put], []),
            new Transaction([], [], [put]),
            new Scan(KeyRange.Prefix(text)),
            new Watch(KeyRange.Prefix(text)),
            new DeleteRange(KeyRange.Prefix(text)),
            found,
            new Replaced(Third, value),
            new ConditionFailed(new PresentValue(Third, value)),
            new BatchDone([found]),
            new ManyAnswered([found]),
            new TransactionDone(null, [found]),
            new Scanned([new ScannedRow(Cart, Third, value)], 1, null),
            new Watched([new KeyChange(ChangeKind.Put, Cart, value, new(new ShardId(1), Third))], SessionToken.Empty),
        ];
    }
}
