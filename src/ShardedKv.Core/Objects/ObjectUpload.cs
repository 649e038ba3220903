using System.Security.Cryptography;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Writes an object: its record, its parts, and at the end the key's value, which says where they are.</summary>
/// <remarks>Until the last step the key is as before, and nobody sees a part of the new value. Parts of uploads that are not heard of for a day, and of objects that no key has any more, are
/// deleted by the nodes (<see cref="ObjectCleaner"/>).</remarks>
internal sealed class ObjectUpload(ObjectRequests store, Key key, ObjectPut with) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <returns>How the key's own write is answered.</returns>
    /// <exception cref="ObjectException">The upload broke off.</exception>
    public async Task<KvReply> RunAsync(Stream content, CancellationToken cancellation)
    {
        // Two buffers for the whole content. One part is read ahead, to tell a value from an object.
        var (buffer, other) = (new byte[KvStoreObjects.PartBytes], new byte[KvStoreObjects.PartBytes]);
        var first = await ReadPartAsync(content, buffer, cancellation).ConfigureAwait(false);
        var next = first.Length < KvStoreObjects.PartBytes ? default : await ReadPartAsync(content, other, cancellation).ConfigureAwait(false);
        if (with.Offset == 0 && next.Length == 0)
        {
            return await PutValueAsync(first, cancellation).ConfigureAwait(false);
        }

        var place = await BeginAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await SendPartsAsync(place, content, first, next, (buffer, other), cancellation).ConfigureAwait(false);
        }
        catch (ObjectException failure) when (with.Upload is null && failure.Reply is ReadOnly)
        {
            // Nobody can continue an upload without a name, and its parts may be what has filled the disks.
            await place.EndAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async Task<KvReply> SendPartsAsync(
        UploadPlace place,
        Stream content,
        ReadOnlyMemory<byte> first,
        ReadOnlyMemory<byte> next,
        (byte[] First, byte[] Next) buffers,
        CancellationToken cancellation)
    {
        var (buffer, other) = buffers;
        var (there, end) = with.Upload is null ? default : await place.Parts.CountAsync(cancellation).ConfigureAwait(false);
        await TakeOverAsync(place.Parts, there, cancellation).ConfigureAwait(false);
        using var parts = new PartWriter(place, end, with.Progress);
        var length = with.Offset;
        while (first.Length > 0)
        {
            _hash.AppendData(first.Span);
            await parts.WriteAsync((int)(length / KvStoreObjects.PartBytes), ObjectPart.Seal(first.Span), cancellation).ConfigureAwait(false);
            length += first.Length;
            (first, next) = (next, next.Length < KvStoreObjects.PartBytes ? default : await ReadPartAsync(content, buffer, cancellation).ConfigureAwait(false));
            (buffer, other) = (other, buffer);
        }

        await parts.FlushAsync(cancellation).ConfigureAwait(false);
        return await CommitAsync(parts.Place, length, cancellation).ConfigureAwait(false);
    }

    public void Dispose() => _hash.Dispose();

    private static async Task<ReadOnlyMemory<byte>> ReadPartAsync(Stream content, byte[] buffer, CancellationToken cancellation) =>
        buffer.AsMemory(0, await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false));

    /// <summary>What is short enough for a value is one.</summary>
    private async Task<KvReply> PutValueAsync(ReadOnlyMemory<byte> value, CancellationToken cancellation)
    {
        _hash.AppendData(value.Span);
        CheckSum(_hash.GetHashAndReset());
        var reply = await SendAsync(WriteOf(value), cancellation).ConfigureAwait(false);
        with.Progress?.Report(value.Length);
        return reply;
    }

    private async Task<UploadPlace> BeginAsync(CancellationToken cancellation)
    {
        var place = await UploadPlace.FindAsync(store, key, with.Upload, cancellation).ConfigureAwait(false);
        while (!await place.TryTakeAsync(cancellation).ConfigureAwait(false))
        {
            place = with.Offset == 0 ? place.Elsewhere() : throw GivenUp;
        }

        return place;
    }

    /// <summary>What comes before the content is read once, for the sum of the whole.</summary>
    private async Task TakeOverAsync(ObjectParts parts, int there, CancellationToken cancellation)
    {
        if (with.Offset % KvStoreObjects.PartBytes != 0 || with.Offset / KvStoreObjects.PartBytes > there)
        {
            throw new ObjectException(
                $"The upload cannot resume at byte {with.Offset}: {KvStoreObjects.ResumesAt(there)} bytes are stored. "
                + "Resume at that offset.");
        }

        await foreach (var part in parts.ReadAsync(0, (int)(with.Offset / KvStoreObjects.PartBytes), cancellation).ConfigureAwait(false))
        {
            _hash.AppendData(part.Span);
        }
    }

    private async Task<KvReply> CommitAsync(UploadPlace place, long length, CancellationToken cancellation)
    {
        var sum = _hash.GetHashAndReset();
        CheckSum(sum);
        await place.BeforeCommitAsync(cancellation).ConfigureAwait(false);
        var head = new ObjectHead(place.Id, length, KvStoreObjects.PartBytes, sum);
        var write = WriteOf(head.EncodeAsUploadEnd(place.IsRepeated));
        var reply = await SendAsync(write, cancellation).ConfigureAwait(false);
        if (reply is Rejected { Reason: RejectReason.IsObject })
        {
            throw GivenUp;
        }

        // A named upload that was refused keeps its parts, so that it can be tried again without sending them.
        if (reply is Done || (with.Upload is null && reply is ConditionFailed or Rejected or ReadOnly))
        {
            await place.EndAsync().ConfigureAwait(false);
        }

        return reply;
    }

    private KvWrite WriteOf(ReadOnlyMemory<byte> value) => with.Condition is { } condition
        ? new CompareAndSet(key, condition, value) { ExpiresAfter = with.ExpiresAfter }
        : new Put(key, value) { ExpiresAfter = with.ExpiresAfter };

    private Task<KvReply> SendAsync(KvWrite write, CancellationToken cancellation) => with.SendWrite is { } send
        ? send(write with { Holding = with.Holding })
        : store.AskAsync(
            write with { Id = with.Id ?? new RequestId(Guid.NewGuid()), Holding = with.Holding }, cancellation);

    private void CheckSum(ReadOnlySpan<byte> sum)
    {
        if (with.Sha256 is { } expected && !expected.Span.SequenceEqual(sum))
        {
            throw new ObjectException(
                $"The uploaded data has the SHA-256 {Convert.ToHexStringLower(sum)} instead of "
                + $"{Convert.ToHexStringLower(expected.Span)}. The key is unchanged; "
                + "upload the data again under a new upload name.");
        }
    }

    private static ObjectException GivenUp => new(
        "The upload was inactive for more than a day, and its parts are being deleted. "
        + "Start again under a new upload name.");
}
