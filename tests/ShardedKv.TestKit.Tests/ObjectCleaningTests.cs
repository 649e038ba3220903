using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>When the parts of large values and of unfinished uploads are deleted, and when they stay.</summary>
public sealed class ObjectCleaningTests : ObjectTestBase
{
    [Fact]
    public async Task Parts_that_no_key_has_any_more_are_deleted_and_not_under_who_reads_them()
    {
        var bytes = Bytes(4 * Part);
        await Store.PutObjectAsync(Name, new MemoryStream(bytes));
        await Store.PutObjectAsync(Key.FromText("stays"), new MemoryStream(bytes));
        await Assert.ThrowsAsync<EndOfStreamException>(() => Store.PutObjectAsync(Key.FromText("never"), new BrokenStream(bytes, 3 * Part), new ObjectPut { Upload = "never" }));
        await using var read = (await Store.OpenObjectAsync(Name))!;
        var all = await StoredAsync();
        await Store.AskAsync(new Put(Name, "small now"u8.ToArray()));

        Assert.Equal(0, await CleanAsync(TimeSpan.Zero));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromMinutes(59)));
        await read.ReadExactlyAsync(new byte[bytes.Length]);
        Assert.Equal(1, await CleanAsync(TimeSpan.FromMinutes(2)));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromHours(12)));
        Assert.Equal(0, await CleanAsync(TimeSpan.FromHours(13)));
        Assert.Contains(
            "more than a day",
            (await Assert.ThrowsAsync<ObjectException>(() => Store.PutObjectAsync(Key.FromText("never"), new MemoryStream(bytes), new ObjectPut { Upload = "never", Offset = Part }))).Message,
            StringComparison.Ordinal);
        Assert.Equal(1, await CleanAsync(TimeSpan.FromMinutes(61)));

        // Four parts and a record of what stays.
        Assert.Equal(5, await StoredAsync());
        Assert.True(all > 12, $"{all} before");
        await using var stays = (await Store.OpenObjectAsync(Key.FromText("stays")))!;
        await stays.ReadExactlyAsync(new byte[bytes.Length]);
    }

    [Fact]
    public async Task The_same_upload_is_done_once_under_its_id_and_again_after_its_parts_were_given_up()
    {
        var (bytes, with) = (Bytes(3 * Part), new ObjectPut { Upload = "same" });
        var named = with with { Id = ShardedKv.Core.Meta.RequestId.FromText("same") };
        var first = await Store.PutObjectAsync(Name, new MemoryStream(bytes), named);
        await Store.AskAsync(new Delete(Name));
        Assert.Equal(first, await Store.PutObjectAsync(Name, new MemoryStream(bytes), named));
        Assert.IsType<NotFound>(await Store.AskAsync(new Get(Name)));

        await CleanAsync(TimeSpan.FromDays(2));
        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(bytes), with));
        Assert.Equal(bytes, await ReadAsync());
    }

    [Fact]
    public async Task A_retry_does_not_bring_back_a_deleted_value_whose_parts_were_given_up()
    {
        var (bytes, with) =
            (Bytes(3 * Part), new ObjectPut { Upload = "same", Id = Core.Meta.RequestId.FromText("same") });
        var first = await Store.PutObjectAsync(Name, new MemoryStream(bytes), with);
        await Store.AskAsync(new Delete(Name));
        await CleanAsync(TimeSpan.FromMinutes(10));

        Assert.Equal(0, await Store.FindUploadAsync(Name, "same"));
        Assert.Equal(first, await Store.PutObjectAsync(Name, new MemoryStream(bytes), with));
        Assert.IsType<NotFound>(await Store.AskAsync(new Get(Name)));
    }

    [Fact]
    public async Task Parts_stay_for_as_long_as_their_key_and_go_after_it_has_expired()
    {
        var bytes = Bytes(3 * Part);
        await Store.PutObjectAsync(
            Name, new MemoryStream(bytes), new ObjectPut { ExpiresAfter = TimeSpan.FromDays(30) });
        await Store.PutObjectAsync(Name, new MemoryStream(bytes), new ObjectPut { Condition = new IfAbsent() });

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
        await Store.AskAsync(new Put(Name, "before"u8.ToArray()));
        var with = new ObjectPut
        {
            SendWrite = async write =>
            {
                await CleanAsync(TimeSpan.FromDays(2));
                await CleanAsync(TimeSpan.FromDays(2));
                return await Store.AskAsync(write);
            },
        };

        var failure = await Assert.ThrowsAsync<ObjectException>(
            () => Store.PutObjectAsync(Name, new MemoryStream(Bytes(2 * Part)), with));

        Assert.Contains("more than a day", failure.Message, StringComparison.Ordinal);
        Assert.Equal("before"u8.ToArray(), await ReadAsync());
    }

    [Theory, InlineData(0), InlineData(5), InlineData(39)]
    public async Task Other_bytes_under_the_name_of_a_value_never_change_it_and_can_replace_it(int firstOther)
    {
        var (bytes, with) = (Bytes(40 * Part), new ObjectPut { Upload = "nightly" });
        byte[] other = [.. bytes[..(firstOther * Part)], .. Bytes((40 - firstOther) * Part + 1)];
        await Store.PutObjectAsync(Name, new MemoryStream(bytes), with);

        Assert.IsType<ConditionFailed>(await Store.PutObjectAsync(Name, new MemoryStream(other), with with { Condition = new IfAbsent() }));
        Assert.Equal(bytes, await ReadAsync());

        // Its name leads to where the second one went.
        var there = await Store.FindUploadAsync(Name, "nightly");
        Assert.Equal(40 * Part, there);
        Assert.IsType<Done>(await Store.PutObjectAsync(Name, new MemoryStream(other[(int)there..]), with with { Offset = there }));
        await CleanAsync(TimeSpan.FromDays(2));
        Assert.Equal(1, await CleanAsync(TimeSpan.FromDays(2)));
        Assert.Equal(other, await ReadAsync());
        Assert.Equal(41 + 1, await StoredAsync());
    }

    /// <summary>As a restore does, which brings shard after shard.</summary>
    [Fact]
    public async Task Parts_that_were_given_up_stay_when_their_key_has_come_after_all()
    {
        var bytes = Bytes(3 * Part);
        await Store.PutObjectAsync(Name, new MemoryStream(bytes));
        var head = ((Found)await Store.AskAsync(new Get(Name))).Value;
        await Store.AskAsync(new Delete(Name));
        await CleanAsync(TimeSpan.Zero);
        await Store.AskAsync(new Transaction([new Compare(ObjectKeys.Record(ObjectHead.Of(head)!.Id), new IfPresent())], [new Put(Name, head)], []));

        Assert.Equal(0, await CleanAsync(TimeSpan.FromHours(2)));
        Assert.Equal(bytes, await ReadAsync());

        // Its readers get their hour again.
        await Store.AskAsync(new Delete(Name));
        Assert.Equal(0, await CleanAsync(TimeSpan.Zero));
        Assert.Equal(1, await CleanAsync(TimeSpan.FromHours(2)));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task On_full_disks_the_parts_of_a_deleted_value_go_within_seconds(bool wasGivenUpBefore)
    {
        await Store.PutObjectAsync(Key.FromText("other"), new MemoryStream(Bytes(2 * Part)));
        var others = await StoredAsync();
        await Store.PutObjectAsync(Name, new MemoryStream(Bytes(3 * Part)));
        await Store.AskAsync(new Delete(Name));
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
        var place = await UploadPlace.FindAsync(new ObjectRequests(Store), Name, "named", default);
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
}
