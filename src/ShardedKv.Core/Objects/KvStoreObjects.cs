using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>
/// Writes and reads values of any size as streams. Content longer than <see cref="PartBytes"/> (60 KiB) is stored in
/// parts across all shards, and only some of the parts are in memory at a time.
/// </summary>
/// <remarks>
/// A key with such a value can expire and can be deleted, replaced, listed, watched and backed up like any other. A
/// <see cref="Get"/> returns an <see cref="ObjectHead"/> in place of the content. The parts of a deleted or replaced
/// value are normally removed within two hours, and sooner when disks are full.
/// </remarks>
/// <example>
/// <code>
/// await using (var file = File.OpenRead("disk.img"))
/// {
///     await store.PutObjectAsync(Key.FromText("disk.img"), file);
/// }
///
/// await using var content = await store.OpenObjectAsync(Key.FromText("disk.img"));
/// content!.Position = 1_000_000;
/// </code>
/// </example>
public static class KvStoreObjects
{
    /// <summary>The size of one part: 60 KiB. Content up to this length is stored as an ordinary value.</summary>
    public const int PartBytes = 60 * 1024;

    /// <summary>
    /// Stores a stream, from its current position to its end, as the value of a key. The key changes atomically once
    /// all the content is stored.
    /// </summary>
    /// <param name="key">The key to write.</param>
    /// <param name="content">The content. It need not be seekable, and is not disposed.</param>
    /// <param name="with">A condition, TTL and other options. Null replaces the key unconditionally.</param>
    /// <returns>
    /// The reply to the final write of the key: <see cref="Done"/>, <see cref="ConditionFailed"/> or a failure such as
    /// <see cref="OutcomeUnknown"/>.
    /// </returns>
    /// <exception cref="ObjectException">
    /// The content could not be stored, and the key is unchanged. An upload with a name
    /// (<see cref="ObjectPut.Upload"/>) can be resumed.
    /// </exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public static async Task<KvReply> PutObjectAsync(this IKvStore store, Key key, Stream content, ObjectPut? with = null, CancellationToken cancellation = default)
    {
        with ??= new ObjectPut();
        with = with with { Holding = with.Holding ?? (store as IScopedStore)?.Fence };
        using var upload = new ObjectUpload(new ObjectRequests(Whole(store), with.Timeout), Whole(store, key), with);
        var reply = await upload.RunAsync(content, cancellation).ConfigureAwait(false);
        (store as IScopedStore)?.AddToSession(reply);
        return reply;
    }

    /// <summary>Finds the position at which an interrupted upload can be resumed.</summary>
    /// <param name="key">The key that was being written.</param>
    /// <param name="upload">The upload's name (<see cref="ObjectPut.Upload"/>).</param>
    /// <returns>The value for <see cref="ObjectPut.Offset"/>, which is 0 if the upload must start again.</returns>
    /// <exception cref="ObjectException">The store did not answer.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public static Task<long> FindUploadAsync(this IKvStore store, Key key, string upload, CancellationToken cancellation = default) =>
        FindOffsetAsync(new ObjectRequests(Whole(store)), Whole(store, key), upload, cancellation);

    /// <summary>Opens the value of a key, large or small, as a read-only, seekable stream.</summary>
    /// <remarks>
    /// Each part is verified as it is read, and so is the SHA-256 hash of the whole if you read from start to end.
    /// Reading throws <see cref="ObjectException"/> if a part is damaged or cannot be fetched.
    /// </remarks>
    /// <returns>The stream, or null if the key does not exist.</returns>
    /// <exception cref="ObjectException">The store did not answer, or rejected the read.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellation"/> was cancelled.</exception>
    public static async Task<Stream?> OpenObjectAsync(this IKvStore store, Key key, CancellationToken cancellation = default) =>
        await new ObjectRequests(store, (store as IScopedStore)?.Timeout).AskAsync(new Get(key), cancellation)
            .ConfigureAwait(false) switch
        {
            NotFound => null,
            Found found => store.Open(found.Value),
            TooStale stale => throw new ObjectException($"Cannot read {key}: no replica is recent enough", stale),
            var reply => throw new ObjectException(
                $"Cannot read {key}: {(reply as Rejected)?.Detail ?? reply.ToString()}", reply),
        };

    /// <summary>
    /// Opens a value that a get, scan or watch has returned as a read-only, seekable stream. If the value is an
    /// <see cref="ObjectHead"/>, the stream fetches its content from the store.
    /// </summary>
    public static Stream Open(this IKvStore store, ReadOnlyMemory<byte> value) =>
        OpenWith(new ObjectRequests(Whole(store)), value);

    internal static Stream OpenWith(ObjectRequests store, ReadOnlyMemory<byte> value) =>
        ObjectHead.Of(value) is { } head
            ? new ObjectStream(new ObjectParts(store, head.Id), head)
            : new MemoryStream(value.ToArray(), writable: false);

    /// <summary>Parts that the cleaner has given up do not count.</summary>
    internal static async Task<long> FindOffsetAsync(
        ObjectRequests store, Key key, string upload, CancellationToken cancellation)
    {
        var place = await UploadPlace.FindAsync(store, key, upload, cancellation).ConfigureAwait(false);
        return await place.IsGivenUpAsync(cancellation).ConfigureAwait(false)
            ? 0
            : ResumesAt((await place.Parts.CountAsync(cancellation).ConfigureAwait(false)).Count);
    }

    /// <summary>The last part may be shorter than what is to come in its place.</summary>
    internal static long ResumesAt(int parts) => Math.Max(0, parts - 1) * (long)PartBytes;

    private static IKvStore Whole(IKvStore store) => (store as IScopedStore)?.Whole ?? store;

    private static Key Whole(IKvStore store, Key key) => (store as IScopedStore)?.WholeKeyOf(key) ?? key;
}
