using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.MixedWorkload.Clients;

/// <summary>Sends requests to an <see cref="IKvStore"/>, and uploads and downloads large values in parts.</summary>
/// <param name="objects">Takes the requests that make up an upload or a download; null: the same store.</param>
public sealed class StoreClient(IKvStore store, IKvStore? objects = null) : IWorkloadClient
{
    private readonly IKvStore _objects = objects ?? store;

    public async Task<KvReply> SendAsync(KvRequest request, TimeSpan deadline)
    {
        switch (request)
        {
            case Put { Value.Length: > KvStoreObjects.PartBytes } put:
                return await UploadAsync(put, put.Value, new ObjectPut { ExpiresAfter = put.ExpiresAfter });
            case CompareAndSet { Value.Length: > KvStoreObjects.PartBytes } set:
                var with = new ObjectPut { ExpiresAfter = set.ExpiresAfter, Condition = set.Condition };
                return await UploadAsync(set, set.Value, with);
            default:
                var reply = await store.AskAsync(request, deadline);
                return reply is Found found && ObjectHead.Of(found.Value) is not null
                    ? await DownloadAsync(found)
                    : reply;
        }
    }

    private static bool IsOutage(ObjectException failure) =>
        failure.Reply is OutcomeUnknown or { MaySendAgain: true };

    private async Task<KvReply> UploadAsync(KvWrite write, ReadOnlyMemory<byte> value, ObjectPut with)
    {
        using var content = new MemoryStream(value.ToArray());
        try
        {
            var named = with with { Id = write.Id, Upload = write.Id?.ToString(), Holding = write.Holding };
            return await _objects.PutObjectAsync(write.Key, content, named);
        }
        catch (ObjectException failure) when (IsOutage(failure))
        {
            return new Unavailable(failure.Message);
        }
    }

    private async Task<KvReply> DownloadAsync(Found head)
    {
        await using var stream = _objects.Open(head.Value);
        var content = new byte[stream.Length];
        try
        {
            await stream.ReadExactlyAsync(content);
            return head with { Value = content };
        }
        catch (ObjectException failure) when (IsOutage(failure))
        {
            return head;
        }
    }
}
