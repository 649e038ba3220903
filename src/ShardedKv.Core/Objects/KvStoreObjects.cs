using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Values of any size, from and to streams. What is longer than <see cref="PartBytes"/> is stored in parts over all shards, and some of them are in memory at once.</summary>
/// <remarks>A <see cref="Get"/> of such a key shows an <see cref="ObjectHead"/>. It expires, is deleted, replaced, listed, watched and backed up as any key; its parts are deleted some hours later.</remarks>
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
    /// <summary>Of one part, which with its sum fits into values of 64 KiB; a shorter content is stored as a value.</summary>
    public const int PartBytes = 60 * 1024;

    /// <summary>Stores what a stream has from its position to its end. Until that is there, the key is as before.</summary>
    /// <param name="with">Null: the key is replaced, whatever it is.</param>
    /// <returns><see cref="Done"/>, or how else a write of the key is answered: <see cref="ConditionFailed"/>.</returns>
    /// <exception cref="ObjectException">The upload broke off; with a name it can go on.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async Task<KvReply> PutObjectAsync(this IKvStore store, Key key, Stream content, ObjectPut? with = null, CancellationToken cancellation = default)
    {
        using var upload = new ObjectUpload(new ObjectRequests(store, with?.Timeout), key, with ?? new ObjectPut());
        return await upload.RunAsync(content, cancellation).ConfigureAwait(false);
    }

    /// <summary>How many bytes of a broken upload are there: for <see cref="ObjectPut.Offset"/>.</summary>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static Task<long> FindUploadAsync(this IKvStore store, Key key, string upload, CancellationToken cancellation = default) =>
        FindOffsetAsync(new ObjectRequests(store), key, upload, cancellation);

    /// <summary>The value of a key, large or small, as a stream that can be read from any position. Each part is checked, and the whole, where it is read from its beginning to its end.</summary>
    /// <returns>Null: the key is absent.</returns>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    /// <exception cref="OperationCanceledException">The caller has cancelled.</exception>
    public static async Task<Stream?> OpenObjectAsync(this IKvStore store, Key key, CancellationToken cancellation = default) =>
        await new ObjectRequests(store).AskAsync(new Get(key), cancellation).ConfigureAwait(false) switch
        {
            NotFound => null,
            Found found => store.Open(found.Value),
            var reply => throw new ObjectException($"The store does not answer for {key}: {(reply as Rejected)?.Detail ?? reply.ToString()}", reply),
        };

    /// <summary>The same for a value that was read already.</summary>
    public static Stream Open(this IKvStore store, ReadOnlyMemory<byte> value) =>
        OpenWith(new ObjectRequests(store), value);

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
}
