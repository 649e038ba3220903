using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>Values that are too large for one, by way of the store in memory.</summary>
public sealed class ObjectTests
{
    private const int Part = KvStoreObjects.PartBytes;

    private static readonly Key Name = Key.FromText("disk.img");

    private readonly TimeByHand _time = new();
    private readonly KvTestRegion _store;

    public ObjectTests() => _store = new KvTestRegion(_time);

    [Theory]
    [InlineData(0), InlineData(1), InlineData(Part), InlineData(Part + 1), InlineData(3 * Part), InlineData((7 * Part) + 5)]
    public async Task What_is_written_is_read_whole_and_in_pieces(int length)
    {
        var bytes = Bytes(length);

        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes)));

        Assert.Equal(bytes, await ReadAsync());
        await using var content = (await _store.OpenObjectAsync(Name))!;
        var random = new Random(length);
        for (var i = 0; i < 20 && length > 0; i++)
        {
            var from = random.Next(length);
            var piece = new byte[random.Next(1, length - from + 1)];
            content.Position = from;
            await content.ReadExactlyAsync(piece);
            Assert.True(piece.AsSpan().SequenceEqual(bytes.AsSpan(from, piece.Length)), $"from {from}, {piece.Length} bytes");
        }

        Assert.Equal(length > Part, ObjectHead.Of(((Found)await _store.AskAsync(new Get(Name))).Value) is not null);
    }

    [Fact]
    public async Task Listings_and_watches_show_the_key_and_no_parts()
    {
        var begun = (Watched)await _store.AskAsync(new Watch(KeyRange.All));
        foreach (var key in new[] { "\0", "a", "z" })
        {
            await _store.PutObjectAsync(Key.FromText(key), new MemoryStream(Bytes(2 * Part)));
        }

        foreach (var descending in new[] { false, true })
        {
            var scan = (Scanned)await _store.AskAsync(new Scan(KeyRange.All) { Descending = descending });
            Assert.Equal(descending ? ["z", "a", "0x00"] : ["0x00", "a", "z"], scan.Rows.Select(row => row.Key.ToString()));
        }

        Assert.Equal(3, ((Scanned)await _store.AskAsync(new Scan(KeyRange.All) { Content = ScanContent.Count })).Count);
        var told = new List<string>();
        for (var from = begun.Next; told.Count < 3;)
        {
            var news = (Watched)await _store.AskAsync(new Watch(KeyRange.All) { From = from });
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
        await Assert.ThrowsAsync<EndOfStreamException>(() => _store.PutObjectAsync(Name, new BrokenStream(bytes, 5 * Part), with));
        Assert.IsType<NotFound>(await _store.AskAsync(new Get(Name)));
        var there = await _store.FindUploadAsync(Name, "again");
        Assert.InRange(there, Part, 4 * Part);

        var written = 0L;
        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes[(int)there..]), with with { Offset = there, Progress = new Hears(done => written = Math.Max(written, done)) }));

        Assert.Equal(bytes.Length, written);
        Assert.Equal(bytes, await ReadAsync());

        // The whole once more, under the same name: what is there is compared.
        bytes[3 * Part]++;
        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes), with with { Sha256 = null }));
        Assert.Equal(bytes, await ReadAsync());
        var beyond = await Assert.ThrowsAsync<ObjectException>(() => _store.PutObjectAsync(Name, new MemoryStream(bytes), with with { Offset = 90L * Part }));
        Assert.Contains("bytes are stored", beyond.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Outages_in_its_midst_do_not_matter_and_conditions_hold_at_its_end()
    {
        var bytes = Bytes(6 * Part);
        for (var i = 0; i < 5; i++)
        {
            _store.AnswerNext(new Unavailable("an election"), request => request.IsWrite);
            _store.AnswerNext(new OutcomeUnknown("an election"), request => request.IsWrite);
            _store.LoseNextAnswer(request => request.Key == Name);
        }

        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes), new ObjectPut { Condition = new IfAbsent() }));

        Assert.NotNull(Assert.IsType<ConditionFailed>(await _store.PutObjectAsync(Name, new MemoryStream(bytes), new ObjectPut { Condition = new IfAbsent() })).Current);
        var wrong = new ObjectPut { Sha256 = new byte[32] };
        Assert.Contains("SHA-256", (await Assert.ThrowsAsync<ObjectException>(() => _store.PutObjectAsync(Name, new MemoryStream(bytes), wrong))).Message, StringComparison.Ordinal);
        Assert.Equal(RejectReason.IsObject, Assert.IsType<Rejected>(await _store.AskAsync(new Append(Name, "x"u8.ToArray()))).Reason);
        Assert.Equal(bytes, await ReadAsync());
    }

    [Fact]
    public async Task Parts_that_no_key_has_any_more_are_deleted_and_not_under_who_reads_them()
    {
        var bytes = Bytes(4 * Part);
        await _store.PutObjectAsync(Name, new MemoryStream(bytes));
        await _store.PutObjectAsync(Key.FromText("stays"), new MemoryStream(bytes));
        await Assert.ThrowsAsync<EndOfStreamException>(() => _store.PutObjectAsync(Key.FromText("never"), new BrokenStream(bytes, 3 * Part), new ObjectPut { Upload = "never" }));
        await using var read = (await _store.OpenObjectAsync(Name))!;
        var all = await StoredAsync();
        await _store.AskAsync(new Put(Name, "small now"u8.ToArray()));

        Assert.Equal(0, await CleanAsync(TimeSpan.Zero));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromMinutes(59)));
        await read.ReadExactlyAsync(new byte[bytes.Length]);
        Assert.Equal(1, await CleanAsync(TimeSpan.FromMinutes(2)));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromHours(12)));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromHours(13)));
        Assert.Contains(
            "more than a day",
            (await Assert.ThrowsAsync<ObjectException>(() => _store.PutObjectAsync(Key.FromText("never"), new MemoryStream(bytes), new ObjectPut { Upload = "never", Offset = Part }))).Message,
            StringComparison.Ordinal);
        Assert.Equal(1, await CleanAsync(TimeSpan.FromMinutes(61)));

        // Four parts and a record of what stays.
        Assert.Equal(5, await StoredAsync());
        Assert.True(all > 12, $"{all} before");
        await using var stays = (await _store.OpenObjectAsync(Key.FromText("stays")))!;
        await stays.ReadExactlyAsync(new byte[bytes.Length]);
    }

    [Fact]
    public async Task The_same_upload_is_done_once_under_its_id_and_again_after_its_parts_were_given_up()
    {
        var (bytes, with) = (Bytes(3 * Part), new ObjectPut { Upload = "same" });
        var named = with with { Id = ShardedKv.Core.Meta.RequestId.FromText("same") };
        var first = await _store.PutObjectAsync(Name, new MemoryStream(bytes), named);
        await _store.AskAsync(new Delete(Name));
        Assert.Equal(first, await _store.PutObjectAsync(Name, new MemoryStream(bytes), named));
        Assert.IsType<NotFound>(await _store.AskAsync(new Get(Name)));

        await CleanAsync(TimeSpan.FromDays(2));
        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes), with));
        Assert.Equal(bytes, await ReadAsync());
    }

    [Fact]
    public async Task A_retry_does_not_bring_back_a_deleted_value_whose_parts_were_given_up()
    {
        var (bytes, with) =
            (Bytes(3 * Part), new ObjectPut { Upload = "same", Id = Core.Meta.RequestId.FromText("same") });
        var first = await _store.PutObjectAsync(Name, new MemoryStream(bytes), with);
        await _store.AskAsync(new Delete(Name));
        await CleanAsync(TimeSpan.FromMinutes(10));

        Assert.Equal(0, await _store.FindUploadAsync(Name, "same"));
        Assert.Equal(first, await _store.PutObjectAsync(Name, new MemoryStream(bytes), with));
        Assert.IsType<NotFound>(await _store.AskAsync(new Get(Name)));
    }

    [Fact]
    public async Task Parts_stay_for_as_long_as_their_key_and_go_after_it_has_expired()
    {
        var bytes = Bytes(3 * Part);
        await _store.PutObjectAsync(
            Name, new MemoryStream(bytes), new ObjectPut { ExpiresAfter = TimeSpan.FromDays(30) });
        await _store.PutObjectAsync(Name, new MemoryStream(bytes), new ObjectPut { Condition = new IfAbsent() });

        // The refused upload has no name, so nobody can continue it.
        Assert.Equal((0, 1), (await CleanAsync(TimeSpan.Zero), await CleanAsync(TimeSpan.FromHours(2))));
        Assert.Equal((0, 0), (await CleanAsync(TimeSpan.FromDays(14)), await CleanAsync(TimeSpan.FromDays(14))));
        Assert.Equal(bytes, await ReadAsync());
        Assert.Equal((0, 1), (await CleanAsync(TimeSpan.FromDays(2)), await CleanAsync(TimeSpan.FromHours(2))));
        Assert.Equal(0, await StoredAsync());
    }

    [Fact]
    public async Task An_upload_that_stands_still_until_its_parts_are_deleted_leaves_the_key_alone()
    {
        await _store.AskAsync(new Put(Name, "before"u8.ToArray()));
        var with = new ObjectPut
        {
            SendWrite = async write =>
            {
                await CleanAsync(TimeSpan.FromDays(2));
                await CleanAsync(TimeSpan.FromDays(2));
                return await _store.AskAsync(write);
            },
        };

        var failure = await Assert.ThrowsAsync<ObjectException>(
            () => _store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part)), with));

        Assert.Contains("more than a day", failure.Message, StringComparison.Ordinal);
        Assert.Equal("before"u8.ToArray(), await ReadAsync());
    }

    [Fact]
    public async Task A_cluster_of_an_earlier_version_gets_a_transaction()
    {
        var bytes = Bytes(2 * Part);
        _store.AnswerNext(
            new Rejected(RejectReason.IsObject, "a copy of a head"), request => request is Put && request.Key == Name);

        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes)));

        Assert.Equal(0, _store.PlannedAnswers);
        Assert.Equal(bytes, await ReadAsync());
    }

    [Theory, InlineData("a"), InlineData("b"), InlineData("c"), InlineData("d"), InlineData("e"), InlineData("f")]
    public async Task An_upload_that_ended_with_a_transaction_is_not_done_again_after_an_upgrade(string name)
    {
        var (bytes, with) = (Bytes(2 * Part), new ObjectPut { Upload = name, Id = Core.Meta.RequestId.FromText(name) });
        _store.AnswerNext(new Rejected(RejectReason.IsObject, "a copy of a head"), request => request.Key == Name);
        var first = Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(bytes), with));
        await _store.AskAsync(new Delete(Name));

        Assert.Equal(first, await _store.PutObjectAsync(Name, new MemoryStream(bytes), with));
        Assert.IsType<NotFound>(await _store.AskAsync(new Get(Name)));
    }

    [Fact]
    public async Task A_condition_on_the_value_compares_with_the_content()
    {
        var (bytes, other) = (Bytes(2 * Part), new byte[2 * Part]);
        await _store.PutObjectAsync(Name, new MemoryStream(bytes));
        var compare = new Transaction([new Compare(Name, new IfValue(bytes))], [new Get(Name)], []);

        Assert.IsType<ConditionFailed>(await _store.AskAsync(new CompareAndDelete(Name, new IfValue(other))));
        Assert.Null(Assert.IsType<TransactionDone>(await _store.AskAsync(compare)).Conflict);
        var with = new ObjectPut { Condition = new IfValue(bytes) };
        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(other), with));
        Assert.IsType<Done>(await _store.AskAsync(new CompareAndDelete(Name, new IfValue(other))));
    }

    [Fact]
    public async Task An_unknown_outcome_is_not_replaced_by_a_later_refusal()
    {
        _store.LoseNextAnswer(request => request.Key == Name);
        _store.AnswerNext(new ReadOnly("the disk is full"), request => request.Key == Name);

        Assert.IsType<OutcomeUnknown>(await _store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part))));
    }

    [Fact]
    public async Task A_counter_says_that_the_value_is_large()
    {
        await _store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part)));

        var refused = Assert.IsType<Rejected>(await _store.AskAsync(new Increment(Name)));

        Assert.StartsWith("the key's value is a large value,", refused.Detail, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(5), InlineData(39)]
    public async Task Other_bytes_under_the_name_of_a_value_never_change_it_and_can_replace_it(int firstOther)
    {
        var (bytes, with) = (Bytes(40 * Part), new ObjectPut { Upload = "nightly" });
        byte[] other = [.. bytes[..(firstOther * Part)], .. Bytes((40 - firstOther) * Part + 1)];
        await _store.PutObjectAsync(Name, new MemoryStream(bytes), with);

        Assert.IsType<ConditionFailed>(await _store.PutObjectAsync(Name, new MemoryStream(other), with with { Condition = new IfAbsent() }));
        Assert.Equal(bytes, await ReadAsync());

        // Its name leads to where the second one went.
        var there = await _store.FindUploadAsync(Name, "nightly");
        Assert.Equal(40 * Part, there);
        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(other[(int)there..]), with with { Offset = there }));
        await CleanAsync(TimeSpan.FromDays(2));
        Assert.Equal(1, await CleanAsync(TimeSpan.FromDays(2)));
        Assert.Equal(other, await ReadAsync());
        Assert.Equal(41 + 1, await StoredAsync());
    }

    [Fact]
    public async Task What_a_key_has_in_place_of_a_large_value_cannot_be_copied()
    {
        await _store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part)));
        var copy = new Put(Key.FromText("copy"), ((Found)await _store.AskAsync(new Get(Name))).Value);
        var asUploadEnd = copy with { Value = ObjectHead.Of(copy.Value)!.EncodeAsUploadEnd() };
        KvRequest[] copies =
        [
            copy, asUploadEnd, new CompareAndSet(copy.Key, new IfAbsent(), copy.Value), new PutMany([copy]),
            new Batch([copy]), new Transaction([], [copy, new Delete(Name)], []),
        ];

        foreach (var request in copies)
        {
            Assert.Equal(RejectReason.IsObject, Assert.IsType<Rejected>(await _store.AskAsync(request)).Reason);
        }

        Assert.IsType<NotFound>(await _store.AskAsync(new Get(copy.Key)));
    }

    /// <summary>As a restore does, which brings shard after shard.</summary>
    [Fact]
    public async Task Parts_that_were_given_up_stay_when_their_key_has_come_after_all()
    {
        var bytes = Bytes(3 * Part);
        await _store.PutObjectAsync(Name, new MemoryStream(bytes));
        var head = ((Found)await _store.AskAsync(new Get(Name))).Value;
        await _store.AskAsync(new Delete(Name));
        await CleanAsync(TimeSpan.Zero);
        await _store.AskAsync(new Transaction([new Compare(ObjectKeys.Record(ObjectHead.Of(head)!.Id), new IfPresent())], [new Put(Name, head)], []));

        Assert.Equal(0, await CleanAsync(TimeSpan.FromHours(2)));
        Assert.Equal(bytes, await ReadAsync());

        // Its readers get their hour again.
        await _store.AskAsync(new Delete(Name));
        Assert.Equal(0, await CleanAsync(TimeSpan.Zero));
        Assert.Equal(1, await CleanAsync(TimeSpan.FromHours(2)));
    }

    [Fact]
    public async Task A_damaged_part_is_called_so()
    {
        await _store.PutObjectAsync(Name, new MemoryStream(Bytes(3 * Part)));
        var head = ObjectHead.Of(((Found)await _store.AskAsync(new Get(Name))).Value)!;
        await _store.AskAsync(new Put(ObjectKeys.Part(head.Id, 1), Bytes(Part + 4)));

        Assert.StartsWith("Part 1 of the object is damaged", (await Assert.ThrowsAsync<ObjectException>(ReadAsync)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task On_full_disks_the_parts_of_a_deleted_value_go_within_seconds(bool wasGivenUpBefore)
    {
        await _store.PutObjectAsync(Key.FromText("other"), new MemoryStream(Bytes(2 * Part)));
        var others = await StoredAsync();
        await _store.PutObjectAsync(Name, new MemoryStream(Bytes(3 * Part)));
        await _store.AskAsync(new Delete(Name));
        if (wasGivenUpBefore)
        {
            Assert.Equal(0, await CleanAsync(TimeSpan.Zero));
        }

        Assert.Equal(0, await CleanAsync(TimeSpan.Zero, CleaningPace.Urgent));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromSeconds(2), CleaningPace.Urgent));
        Assert.Equal(1, await CleanAsync(TimeSpan.FromSeconds(2), CleaningPace.Urgent));
        Assert.Equal(others, await StoredAsync());
    }

    [Fact]
    public async Task An_unfinished_upload_goes_only_as_the_last_resort_and_after_its_uploader_can_have_ended()
    {
        var place = await UploadPlace.FindAsync(new ObjectRequests(_store), Name, "named", default);
        await place.TryTakeAsync(default);
        await place.Parts.TryAddAsync(0, ObjectPart.Seal(Bytes(Part)), mayBeThere: false, default);

        Assert.Equal(0, await CleanAsync(TimeSpan.FromMinutes(9), CleaningPace.Urgent));
        Assert.False(await place.IsGivenUpAsync(default));
        Assert.Equal(0, await CleanAsync(TimeSpan.Zero, CleaningPace.LastResort));
        Assert.True(await place.IsGivenUpAsync(default));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromMinutes(5), CleaningPace.LastResort));
        Assert.Equal(1, await CleanAsync(TimeSpan.FromMinutes(2), CleaningPace.LastResort));
        Assert.Equal(0, await StoredAsync());
    }

    private async Task<int> CleanAsync(TimeSpan later, CleaningPace pace = CleaningPace.Normal)
    {
        _time.Add(later);
        return await ObjectCleaner.RunAsync(_store, default, pace);
    }

    private async Task<long> StoredAsync() => ((Scanned)await _store.AskAsync(new Scan(ReservedKeys.Range) { Content = ScanContent.Count })).Count;

    private async Task<byte[]> ReadAsync()
    {
        await using var content = (await _store.OpenObjectAsync(Name))!;
        using var copy = new MemoryStream();
        await content.CopyToAsync(copy);
        return copy.ToArray();
    }

    private static byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private sealed class Hears(Action<long> report) : IProgress<long>
    {
        public void Report(long value) => report(value);
    }

    /// <summary>Ends with a failure, as a client's connection does.</summary>
    private sealed class BrokenStream(byte[] bytes, int breaks) : MemoryStream(bytes, 0, breaks)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            await base.ReadAsync(buffer, cancellationToken) is > 0 and var read ? read : throw new EndOfStreamException("the connection broke off");
    }
}
