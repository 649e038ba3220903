using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Stores events and snapshots that are too large for a row as large values of the store.</summary>
/// <remarks>A blob is uploaded with a time to live, which the write that refers to it removes. So a writer that
/// crashes in between leaves nothing behind.</remarks>
internal static class Blobs
{
    private static readonly TimeSpan UncommittedLifetime = TimeSpan.FromDays(1);

    /// <returns>The blob's ID.</returns>
    public static async Task<ByteString> UploadAsync(StoreCalls store, PartitionKeys partition, byte[] content)
    {
        var id = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
        var options = new ObjectPut { ExpiresAfter = UncommittedLifetime, Timeout = store.Timeout };
        using var stream = new MemoryStream(content, writable: false);
        var reply = await store.Store.PutObjectAsync(partition.Blob(id.Span), stream, options, store.Cancellation)
            .ConfigureAwait(false);
        return reply is Done ? id : throw KvPersistenceException.Of($"Cannot upload {content.Length} bytes", reply);
    }

    /// <returns>Null if the blob has been deleted.</returns>
    public static async Task<byte[]?> DownloadAsync(StoreCalls store, PartitionKeys partition, Key blob)
    {
        if (await store.GetAsync(blob).ConfigureAwait(false) is not { } found)
        {
            return null;
        }

        return await LargeReads.Shared.RunAsync(store, partition, async () =>
        {
            using var stream = store.Store.Open(found.Value);
            var content = GC.AllocateUninitializedArray<byte>((int)stream.Length);
            await stream.ReadExactlyAsync(content, store.Cancellation).ConfigureAwait(false);
            return content;
        }).ConfigureAwait(false);
    }
}
