using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>The id that an upload's parts are stored under, and the rows that keep <see cref="ObjectCleaner"/> from them.</summary>
/// <remarks>A named upload has an id that follows from key and name, so that it is found again. Where that one cannot be used, the upload takes a random one, and a row under the first
/// says so for as long as the upload lives.</remarks>
internal sealed class UploadPlace
{
    /// <summary>How long the parts of an upload outlast its last sign of life.</summary>
    private static readonly TimeSpan Lasts = TimeSpan.FromDays(1);

    private readonly ObjectRequests _store;
    private readonly Key _key;
    private readonly Guid? _named;
    private long? _signOfLife;
    private Revision? _aliveAt;
    private bool _isShared;

    private UploadPlace(ObjectRequests store, Key key, Guid? named, Guid id) =>
        (_store, _key, _named, Id, Parts) = (store, key, named, id, new ObjectParts(store, id));

    public Guid Id { get; }

    public ObjectParts Parts { get; }

    /// <summary>Once it is taken: an earlier upload under the same name had taken it, too.</summary>
    public bool IsRepeated { get; private set; }

    /// <summary>The record's value for as long as the upload may end well.</summary>
    public byte[] LiveRecord => new ObjectRecord(_key, IsGivenUp: false).Encode();

    /// <summary>Writes nothing.</summary>
    /// <param name="upload">Null: it has no name, and its place is new.</param>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public static async Task<UploadPlace> FindAsync(
        ObjectRequests store, Key key, string? upload, CancellationToken cancellation)
    {
        if (upload is null)
        {
            return new UploadPlace(store, key, null, Guid.NewGuid());
        }

        // The same key and name are the same upload everywhere, unless a later version cuts other parts.
        var named = new Guid(SHA256.HashData([.. key.Span, 0, .. Encoding.UTF8.GetBytes($"{KvStoreObjects.PartBytes} {upload}")]).AsSpan(0, 16), bigEndian: true);
        return new UploadPlace(store, key, named, await store.AskAsync(new Get(ObjectKeys.Moved(named)), cancellation).ConfigureAwait(false) switch
        {
            Found { Value.Length: 16 } moved => new Guid(moved.Value.Span, bigEndian: true),
            Found or NotFound => named,
            var reply => throw ObjectException.Stuck("The upload cannot begin", reply),
        });
    }

    /// <summary>A new and empty place for the same upload.</summary>
    public UploadPlace Elsewhere() => new(_store, _key, _named, Guid.NewGuid());

    /// <summary>Before the first part is written.</summary>
    /// <returns>False: what is here was given up, and is being deleted.</returns>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public async Task<bool> TryTakeAsync(CancellationToken cancellation)
    {
        // A sign of life would keep what was given up for another day.
        var record = ObjectKeys.Record(Id);
        if (_named is not null && await IsGivenUpAsync(cancellation).ConfigureAwait(false))
        {
            return false;
        }

        await LiveAsync(cancellation).ConfigureAwait(false);
        var create = new CompareAndSet(record, new IfAbsent(), LiveRecord);
        var created = await _store.AskAsync(create, cancellation).ConfigureAwait(false);
        IsRepeated = _named is not null && created is ConditionFailed;
        _isShared |= IsRepeated;
        return created switch
        {
            Done => true,
            ConditionFailed failed => failed.Current?.Value is not { } there || IsLive(there),
            var reply => throw ObjectException.Stuck("The upload cannot begin", reply),
        };
    }

    /// <summary>Whether the cleaner has given up the parts here, so that no upload can continue with them.</summary>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public async Task<bool> IsGivenUpAsync(CancellationToken cancellation) =>
        await _store.AskAsync(new Get(ObjectKeys.Record(Id)), cancellation).ConfigureAwait(false) switch
        {
            Found found => !IsLive(found.Value),
            NotFound => false,
            var reply => throw ObjectException.Stuck("The upload cannot begin", reply),
        };

    /// <summary>From now on the parts stay only while the key refers to them. If this fails, they stay for a day.
    /// </summary>
    /// <remarks>Another attempt under the same name may be about to write the key. On full disks the cleaner waits
    /// for only seconds, so the sign of life has to outlast that write.</remarks>
    public Task EndAsync() => _store.TryAsync((_named, _isShared, _aliveAt) switch
    {
        (null, _, _) => new Delete(ObjectKeys.Alive(Id)),
        (_, false, { } own) => new CompareAndDelete(ObjectKeys.Alive(Id), new IfRevision(own)),
        _ => new Expire(ObjectKeys.Alive(Id), ObjectCleaner.ForUploader),
    });

    /// <summary>Called before the key is written: another attempt under the same name may have ended meanwhile.</summary>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public Task BeforeCommitAsync(CancellationToken cancellation) =>
        _named is null ? Task.CompletedTask : RenewAsync(cancellation);

    /// <summary>Says that the upload goes on, unless that was said within the last hour.</summary>
    /// <exception cref="ObjectException">The store does not answer.</exception>
    public async Task LiveAsync(CancellationToken cancellation)
    {
        if (_signOfLife is { } last && WakingTime.Best.GetElapsedTime(last) < Lasts / 24)
        {
            return;
        }

        _signOfLife = WakingTime.Best.GetTimestamp();
        await RenewAsync(cancellation).ConfigureAwait(false);
        if (_named is { } named && named != Id)
        {
            await KeepAsync(ObjectKeys.Moved(named), Id.ToByteArray(bigEndian: true), cancellation).ConfigureAwait(false);
        }
    }

    private static Revision RevisionOf(KvReply reply) =>
        reply is Done done ? done.Revision : throw ObjectException.Stuck("The upload cannot continue", reply);

    /// <summary>Whoever may read a record's key may read its parts, so no upload uses the record of another key.
    /// </summary>
    private bool IsLive(ReadOnlyMemory<byte> record) =>
        ObjectRecord.Decode(record) is { IsGivenUp: false } live && live.Owner == _key;

    /// <summary>Writes the sign of life, and notices whether another attempt has written it since this one did.</summary>
    private async Task RenewAsync(CancellationToken cancellation)
    {
        var alive = ObjectKeys.Alive(Id);
        if (_named is not null && !_isShared && _aliveAt is { } own)
        {
            var renew = new CompareAndSet(alive, new IfRevision(own), default) { ExpiresAfter = Lasts };
            var reply = await _store.AskAsync(renew, cancellation).ConfigureAwait(false);
            _isShared = reply is ConditionFailed;
            if (!_isShared)
            {
                _aliveAt = RevisionOf(reply);
                return;
            }
        }

        _aliveAt = await KeepAsync(alive, default, cancellation).ConfigureAwait(false);
    }

    private async Task<Revision> KeepAsync(Key key, ReadOnlyMemory<byte> value, CancellationToken cancellation) =>
        RevisionOf(await _store.AskAsync(new Put(key, value) { ExpiresAfter = Lasts }, cancellation).ConfigureAwait(false));
}
