using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>Two attempts of one named upload that run at the same time, while the disks are full.</summary>
public sealed class OverlappingUploadTests
{
    private static readonly Key Name = Key.FromText("disk.img");
    private static readonly ObjectPut Named = new() { Upload = "nightly" };
    private static readonly byte[] Content = new byte[2 * KvStoreObjects.PartBytes];

    private readonly TimeByHand _time = new();
    private readonly KvTestRegion _store;

    public OverlappingUploadTests() => _store = new KvTestRegion(_time);

    [Fact]
    public async Task The_parts_stay_while_the_other_attempt_may_still_write_the_key()
    {
        var slow = Named with
        {
            SendWrite = async write =>
            {
                await UploadAsync(Named);
                await _store.AskAsync(new Delete(Name));
                Assert.Equal(0, await CleanTwiceAsync(TimeSpan.FromMinutes(4)));
                return await _store.AskAsync(write);
            },
        };

        await UploadAsync(slow);

        await using var stored = (await _store.OpenObjectAsync(Name))!;
        await stored.ReadExactlyAsync(new byte[Content.Length]);
    }

    [Theory]
    [InlineData(1, 0), InlineData(2, 7)]
    public async Task Only_an_upload_that_was_repeated_keeps_its_parts_for_some_minutes(int attempts, int minutes)
    {
        for (var attempt = 0; attempt < attempts; attempt++)
        {
            await UploadAsync(Named);
        }

        await _store.AskAsync(new Delete(Name));

        Assert.Equal(1, await CleanTwiceAsync(TimeSpan.FromMinutes(minutes)));
    }

    private async Task UploadAsync(ObjectPut with) =>
        Assert.IsType<Done>(await _store.PutObjectAsync(Name, new MemoryStream(Content), with));

    /// <summary>The first round gives an unused value up, and the second deletes its parts.</summary>
    private async Task<int> CleanTwiceAsync(TimeSpan later)
    {
        _time.Add(later);
        await ObjectCleaner.RunAsync(_store, default, CleaningPace.Urgent);
        _time.Add(TimeSpan.FromSeconds(4));
        return await ObjectCleaner.RunAsync(_store, default, CleaningPace.Urgent);
    }
}
