using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Writes an object: its record, its parts, and at the end the key's value, which says where they are.</summary>
/// <remarks>Until the last step the key is as before, and nobody sees a part of the new value. Parts of uploads that are not heard of for a day, and of objects that no key has any more, are
/// deleted by the nodes (<see cref="ObjectCleaner"/>).</remarks>
internal sealed class ObjectUpload : IDisposable
{
    /// <summary>How long the parts of an upload outlast its last sign of life.</summary>
    private static readonly TimeSpan Lasts = TimeSpan.FromDays(1);

    private readonly IKvStore _store;
    private readonly Key _key;
    private readonly ObjectPut _with;
    private Guid _id;
    private ObjectParts _parts;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly Queue<Task> _writes = [];
    private long _signOfLife;
    private long _length;

    public ObjectUpload(IKvStore store, Key key, ObjectPut with)
    {
        (_store, _key, _with) = (store, key, with);
        _id = with.Upload is { } name ? IdOf(key, name) : Guid.NewGuid();
        _parts = new ObjectParts(store, _id);
    }

    /// <summary>The same key and name are the same upload everywhere, unless a later version cuts other parts.</summary>
    public static Guid IdOf(Key key, string upload) =>
        new(SHA256.HashData([.. key.Span, 0, .. Encoding.UTF8.GetBytes($"{KvStoreObjects.PartBytes} {upload}")]).AsSpan(0, 16), bigEndian: true);

    /// <returns>How the key's own write is answered.</returns>
    /// <exception cref="ObjectException">The upload broke off.</exception>
    public async Task<KvReply> RunAsync(Stream content, CancellationToken cancellation)
    {
        var first = await ReadPartAsync(content, cancellation).ConfigureAwait(false);
        var next = first.Length < KvStoreObjects.PartBytes ? [] : await ReadPartAsync(content, cancellation).ConfigureAwait(false);
        if (_with.Offset == 0 && next.Length == 0)
        {
            return await PutValueAsync(first, cancellation).ConfigureAwait(false);
        }

        await BeginAsync(cancellation).ConfigureAwait(false);
        try
        {
            var (there, end) = _with.Upload is null ? default : await _parts.CountAsync(cancellation).ConfigureAwait(false);
            await TakeOverAsync(there, cancellation).ConfigureAwait(false);
            for (var number = (int)(_with.Offset / KvStoreObjects.PartBytes); first.Length > 0; number++)
            {
                await WriteAsync(number, first, mayBeThere: number < end, cancellation).ConfigureAwait(false);
                (first, next) = (next, next.Length < KvStoreObjects.PartBytes ? [] : await ReadPartAsync(content, cancellation).ConfigureAwait(false));
            }

            await Task.WhenAll(_writes).ConfigureAwait(false);
        }
        finally
        {
            // Those that are under way end by themselves. Their failures are not the first.
            foreach (var write in _writes)
            {
                _ = write.ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
            }
        }

        return await CommitAsync(cancellation).ConfigureAwait(false);
    }

    public void Dispose() => _hash.Dispose();

    private static async Task<byte[]> ReadPartAsync(Stream content, CancellationToken cancellation)
    {
        var part = GC.AllocateUninitializedArray<byte>(KvStoreObjects.PartBytes);
        var read = await content.ReadAtLeastAsync(part, part.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
        return read == part.Length ? part : part[..read];
    }

    /// <summary>What is short enough for a value is one.</summary>
    private async Task<KvReply> PutValueAsync(byte[] value, CancellationToken cancellation)
    {
        _hash.AppendData(value);
        CheckSum(_hash.GetHashAndReset());
        KvWrite put = _with.Condition is { } condition ? new CompareAndSet(_key, condition, value) { ExpiresAfter = _with.ExpiresAfter } : new Put(_key, value) { ExpiresAfter = _with.ExpiresAfter };
        var reply = await _store.AskPatientlyAsync(put with { Id = _with.Id ?? new RequestId(Guid.NewGuid()), Holding = _with.Holding }, cancellation).ConfigureAwait(false);
        _with.Progress?.Report(value.Length);
        return reply;
    }

    private async Task BeginAsync(CancellationToken cancellation)
    {
        await LiveAsync(cancellation).ConfigureAwait(false);
        var record = new CompareAndSet(ObjectKeys.Record(_id), new IfAbsent(), new ObjectRecord(_key, IsGivenUp: false).Encode());
        switch (await _store.AskPatientlyAsync(record, cancellation).ConfigureAwait(false))
        {
            case Done:
            case ConditionFailed { Current.Value: { } there } when ObjectRecord.Decode(there) is { IsGivenUp: false }:
                break;
            case ConditionFailed when _with.Offset == 0:
                // What was there under the name is being deleted, and nothing of it is needed.
                _id = Guid.NewGuid();
                (_parts, _signOfLife) = (new ObjectParts(_store, _id), 0);
                await BeginAsync(cancellation).ConfigureAwait(false);
                break;
            case ConditionFailed:
                throw GivenUp;
            case var reply:
                throw Stuck("the upload cannot begin", reply);
        }
    }

    /// <summary>Says that the upload goes on.</summary>
    private async Task LiveAsync(CancellationToken cancellation)
    {
        if (_signOfLife != 0 && TimeProvider.System.GetElapsedTime(_signOfLife) < Lasts / 24)
        {
            return;
        }

        _signOfLife = TimeProvider.System.GetTimestamp();
        var reply = await _store.AskPatientlyAsync(new Put(ObjectKeys.Alive(_id), default) { ExpiresAfter = Lasts }, cancellation).ConfigureAwait(false);
        if (reply is not Done)
        {
            throw Stuck("the upload cannot go on", reply);
        }
    }

    /// <summary>What comes before the content is read once, for the sum of the whole.</summary>
    private async Task TakeOverAsync(int there, CancellationToken cancellation)
    {
        if (_with.Offset % KvStoreObjects.PartBytes != 0 || _with.Offset / KvStoreObjects.PartBytes > there)
        {
            throw new ObjectException($"The upload cannot go on at byte {_with.Offset}: {KvStoreObjects.ResumesAt(there)} bytes of it are there. Go on behind them.");
        }

        await foreach (var part in _parts.ReadAsync(0, (int)(_with.Offset / KvStoreObjects.PartBytes), cancellation).ConfigureAwait(false))
        {
            _hash.AppendData(part.Span);
        }

        _length = _with.Offset;
    }

    private async Task WriteAsync(int number, byte[] bytes, bool mayBeThere, CancellationToken cancellation)
    {
        _hash.AppendData(bytes);
        _length += bytes.Length;
        await LiveAsync(cancellation).ConfigureAwait(false);
        while (_writes.Count >= ObjectParts.AtOnce)
        {
            await _writes.Dequeue().ConfigureAwait(false);
        }

        _writes.Enqueue(PutPartAsync(number, bytes, mayBeThere, _length, cancellation));
    }

    private async Task PutPartAsync(int number, byte[] bytes, bool mayBeThere, long upTo, CancellationToken cancellation)
    {
        if (!mayBeThere || !((await _parts.FindAsync(number, cancellation).ConfigureAwait(false))?.Span.SequenceEqual(bytes) ?? false))
        {
            var reply = await _store.AskPatientlyAsync(new Put(ObjectKeys.Part(_id, number), ObjectPart.Seal(bytes)), cancellation).ConfigureAwait(false);
            if (reply is not Done)
            {
                throw Stuck($"part {number} cannot be stored", reply);
            }
        }

        _with.Progress?.Report(upTo);
    }

    private async Task<KvReply> CommitAsync(CancellationToken cancellation)
    {
        var sum = _hash.GetHashAndReset();
        CheckSum(sum);
        var record = ObjectKeys.Record(_id);
        var isLive = new Compare(record, new IfValue(new ObjectRecord(_key, IsGivenUp: false).Encode()));
        var reply = await _store.AskPatientlyAsync(
            new Transaction(
                _with.Condition is { } condition ? [isLive, new Compare(_key, condition)] : [isLive],
                [new Put(_key, new ObjectHead(_id, _length, KvStoreObjects.PartBytes, sum).Encode()) { ExpiresAfter = _with.ExpiresAfter }, new Delete(ObjectKeys.Alive(_id))],
                [new Get(_key)])
            { Id = _with.Id ?? new RequestId(Guid.NewGuid()), Holding = _with.Holding },
            cancellation).ConfigureAwait(false);
        return reply switch
        {
            TransactionDone { Conflict: null, Replies: [var done, ..] } => done,
            TransactionDone { Conflict: { } key } when key == record => throw GivenUp,
            TransactionDone { Replies: [Found found] } => new ConditionFailed(new PresentValue(found.Revision, found.Value.Length > PresentValue.BytesMax ? null : found.Value)),
            TransactionDone => new ConditionFailed(null),
            TransactionRefused refused => refused.Why,
            _ => reply,
        };
    }

    private void CheckSum(ReadOnlySpan<byte> sum)
    {
        if (_with.Sha256 is { } expected && !expected.Span.SequenceEqual(sum))
        {
            throw new ObjectException($"What has arrived has the SHA-256 {Convert.ToHexStringLower(sum)} instead of {Convert.ToHexStringLower(expected.Span)}. The key is as before; upload it anew under another name.");
        }
    }

    private static ObjectException GivenUp => new("Nothing was heard of the upload for more than a day, and its parts are being deleted. Begin anew, under another name.");

    private static ObjectException Stuck(string what, KvReply reply) => new($"{char.ToUpperInvariant(what[0])}{what[1..]}: {(reply as Rejected)?.Detail ?? reply.ToString()}. The key is as before; the same upload can go on later.", reply);
}
