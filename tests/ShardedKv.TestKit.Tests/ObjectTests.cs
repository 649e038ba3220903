using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>Values that are too large for one, by way of the store in memory.</summary>
public sealed class ObjectTests : ObjectTestBase
{
    [Theory]
    [InlineData(0), InlineData(1), InlineData(Part), InlineData(Part + 1), InlineData(3 * Part), InlineData((7 * Part) + 5)]
    public async Task What_is_written_is_read_whole_and_in_pieces(int length)
    {
        var bytes = Bytes(length);

        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(bytes)));

        Assert.Equal(bytes, await ReadAsync());
        await using var content = (await Store.OpenObjectAsync(Name))!;
        var random = new Random(length);
        for (var i = 0; i < 20 && length > 0; i++)
        {
            var from = random.Next(length);
            var piece = new byte[random.Next(1, length - from + 1)];
            content.Position = from;
            await content.ReadExactlyAsync(piece);
            Assert.True(piece.AsSpan().SequenceEqual(bytes.AsSpan(from, piece.Length)), $"from {from}, {piece.Length} bytes");
        }

        Assert.Equal(length > Part, ObjectHead.Of(((Found)await Store.AskAsync(new Get(Name))).Value) is not null);
    }

    [Fact]
    public async Task Listings_and_watches_show_the_key_and_no_parts()
    {
        var begun = (Watched)await Store.AskAsync(new Watch(KeyRange.All));
        foreach (var key in new[] { "\0", "a", "z" })
        {
            await Store.PutObjectAsync(Key.FromText(key), new MemoryStream(Bytes(2 * Part)));
        }

        foreach (var descending in new[] { false, true })
        {
            var scan = (Scanned)await Store.AskAsync(new Scan(KeyRange.All) { Descending = descending });
            Assert.Equal(descending ? ["z", "a", "0x00"] : ["0x00", "a", "z"], scan.Rows.Select(row => row.Key.ToString()));
        }

        Assert.Equal(3, ((Scanned)await Store.AskAsync(new Scan(KeyRange.All) { Content = ScanContent.Count })).Count);
        var told = new List<string>();
        for (var from = begun.Next; told.Count < 3;)
        {
            var news = (Watched)await Store.AskAsync(new Watch(KeyRange.All) { From = from });
            told.AddRange(news.Changes.Select(change => change.Key.ToString()));
            from = news.Next;
        }

        Assert.Equal(["0x00", "a", "z"], told.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task An_upload_that_breaks_off_goes_on_where_it_was_and_nobody_sees_it_before_its_end()
    {
        var bytes = Bytes((9 * Part) + 7);
        var with = new ObjectPut { Upload = "again", Sha256 = SHA256.HashData(bytes) };
        await Assert.ThrowsAsync<EndOfStreamException>(() => Store.PutObjectAsync(Name, new BrokenStream(bytes, 5 * Part), with));
        Assert.IsType<NotFound>(await Store.AskAsync(new Get(Name)));
        var there = await Store.FindUploadAsync(Name, "again");
        Assert.InRange(there, Part, 4 * Part);

        var written = 0L;
        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(bytes[(int)there..]), with with { Offset = there, Progress = new Hears(done => written = Math.Max(written, done)) }));

        Assert.Equal(bytes.Length, written);
        Assert.Equal(bytes, await ReadAsync());

        // The whole once more, under the same name: what is there is compared.
        bytes[3 * Part]++;
        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(bytes), with with { Sha256 = null }));
        Assert.Equal(bytes, await ReadAsync());
        var beyond = await Assert.ThrowsAsync<ObjectException>(() => Store.PutObjectAsync(Name, new MemoryStream(bytes), with with { Offset = 90L * Part }));
        Assert.Contains("bytes are stored", beyond.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Outages_in_its_midst_do_not_matter_and_conditions_hold_at_its_end()
    {
        var bytes = Bytes(6 * Part);
        for (var i = 0; i < 5; i++)
        {
            Store.AnswerNext(new Unavailable("an election"), request => request.IsWrite);
            Store.AnswerNext(new OutcomeUnknown("an election"), request => request.IsWrite);
            Store.LoseNextAnswer(request => request.Key == Name);
        }

        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(bytes), new ObjectPut { Condition = new IfAbsent() }));

        Assert.NotNull(Assert.IsType<ConditionFailed>(await Store.PutObjectAsync(Name, new MemoryStream(bytes), new ObjectPut { Condition = new IfAbsent() })).Current);
        var wrong = new ObjectPut { Sha256 = new byte[32] };
        Assert.Contains("SHA-256", (await Assert.ThrowsAsync<ObjectException>(() => Store.PutObjectAsync(Name, new MemoryStream(bytes), wrong))).Message, StringComparison.Ordinal);
        Assert.Equal(RejectReason.IsObject, Assert.IsType<Rejected>(await Store.AskAsync(new Append(Name, "x"u8.ToArray()))).Reason);
        Assert.Equal(bytes, await ReadAsync());
    }

    [Theory, InlineData("a"), InlineData("b"), InlineData("c"), InlineData("d"), InlineData("e"), InlineData("f")]
    public async Task An_upload_that_ended_with_a_transaction_is_not_done_again_after_an_upgrade(string name)
    {
        var (bytes, with) = (Bytes(2 * Part), new ObjectPut { Upload = name, Id = Core.Meta.RequestId.FromText(name) });
        Assert.IsType<Done>(
            await Store.PutObjectAsync(Name, new MemoryStream(bytes), with with { SendWrite = AsTransactionAsync }));
        await Store.AskAsync(new Delete(Name));

        var retry = await Store.PutObjectAsync(Name, new MemoryStream(bytes), with);

        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(retry).Reason);
        Assert.IsType<NotFound>(await Store.AskAsync(new Get(Name)));

        async Task<KvReply> AsTransactionAsync(KvWrite write)
        {
            var head = ObjectHead.OfUploadEnd(((Put)write).Value)!.Value.Head;
            var transaction = new Transaction(
                [new Compare(ObjectKeys.Record(head.Id), new IfValue(new ObjectRecord(Name, false).Encode()))],
                [new Put(Name, head.Encode()), new Delete(ObjectKeys.Alive(head.Id))],
                [new Get(Name)]);
            return Assert.IsType<TransactionDone>(await Store.AskAsync(transaction with { Id = with.Id })).Replies[0];
        }
    }

    [Fact]
    public async Task A_condition_on_the_value_compares_with_the_content()
    {
        var (bytes, other) = (Bytes(2 * Part), new byte[2 * Part]);
        await Store.PutObjectAsync(Name, new MemoryStream(bytes));
        var compare = new Transaction([new Compare(Name, new IfValue(bytes))], [new Get(Name)], []);

        Assert.IsType<ConditionFailed>(await Store.AskAsync(new CompareAndDelete(Name, new IfValue(other))));
        Assert.Null(Assert.IsType<TransactionDone>(await Store.AskAsync(compare)).Conflict);
        var with = new ObjectPut { Condition = new IfValue(bytes) };
        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(other), with));
        Assert.IsType<Done>(await Store.AskAsync(new CompareAndDelete(Name, new IfValue(other))));
    }

    [Fact]
    public async Task An_unknown_outcome_is_not_replaced_by_a_later_refusal()
    {
        Store.LoseNextAnswer(request => request.Key == Name);
        Store.AnswerNext(new ReadOnly("the disk is full"), request => request.Key == Name);

        Assert.IsType<OutcomeUnknown>(await Store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part))));
    }

    [Fact]
    public async Task A_counter_says_that_the_value_is_large()
    {
        await Store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part)));

        var refused = Assert.IsType<Rejected>(await Store.AskAsync(new Increment(Name)));

        Assert.StartsWith("the key's value is a large value,", refused.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_a_key_has_in_place_of_a_large_value_cannot_be_copied()
    {
        await Store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part)));
        var copy = new Put(Key.FromText("copy"), ((Found)await Store.AskAsync(new Get(Name))).Value);
        var asUploadEnd = copy with { Value = ObjectHead.Of(copy.Value)!.EncodeAsUploadEnd() };
        KvRequest[] copies =
        [
            copy, asUploadEnd, new CompareAndSet(copy.Key, new IfAbsent(), copy.Value), new PutMany([copy]),
            new Batch([copy]), new Transaction([], [copy, new Delete(Name)], []),
        ];

        foreach (var request in copies)
        {
            Assert.Equal(RejectReason.IsObject, Assert.IsType<Rejected>(await Store.AskAsync(request)).Reason);
        }

        Assert.IsType<NotFound>(await Store.AskAsync(new Get(copy.Key)));
    }

    [Fact]
    public async Task A_damaged_part_is_called_so()
    {
        await Store.PutObjectAsync(Name, new MemoryStream(Bytes(3 * Part)));
        var head = ObjectHead.Of(((Found)await Store.AskAsync(new Get(Name))).Value)!;
        await Store.AskAsync(new Put(ObjectKeys.Part(head.Id, 1), Bytes(Part + 4)));

        Assert.StartsWith("Part 1 of the object is damaged", (await Assert.ThrowsAsync<ObjectException>(ReadAsync)).Message, StringComparison.Ordinal);
    }

    private sealed class Hears(Action<long> report) : IProgress<long>
    {
        public void Report(long value) => report(value);
    }
}
