using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Admission;

/// <summary>A reader of a large value gives up while it waits for a part.</summary>
public sealed class LeavingDownloadTests
{
    [Fact]
    public async Task The_stream_can_be_disposed_and_its_requests_are_cancelled()
    {
        var (region, key) = (new KvTestRegion(), Key.FromText("large"));
        await region.PutObjectAsync(key, new MemoryStream(new byte[3 * KvStoreObjects.PartBytes]));
        List<Task<KvReply>> asked = [];
        var silent = new MemoryDoor
        {
            Instead = (_, _, cancellation) =>
            {
                asked.Add(new TaskCompletionSource<KvReply>().Task.WaitAsync(cancellation));
                return asked[^1];
            },
        };
        var content = silent.Open(((Found)await region.AskAsync(new Get(key))).Value);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => content.ReadAsync(new byte[1], new CancellationToken(canceled: true)).AsTask());

        await content.DisposeAsync();

        Assert.Equal([true, true, true], asked.Select(request => request.IsCanceled));
    }
}
