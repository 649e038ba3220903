using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Puts one value with the fields that this program computes, and adds its new indexes to the store.</summary>
internal sealed class CollectionPut<T>
{
    private readonly KvCollection<T> _collection;
    private readonly CollectionStore _store;
    private readonly Key _id;
    private readonly ReadOnlyMemory<byte> _payload;

    /// <summary>The fields come from the stored form, because a lookup or a later build has nothing else.</summary>
    private readonly T _read;

    /// <exception cref="KvIndexException">The serializer loses a field.</exception>
    public CollectionPut(KvCollection<T> collection, CollectionStore store, Key id, T value)
    {
        var serializer = store.Whole.Options.Serializer;
        (_collection, _store, _id, _payload) = (collection, store.Current, id, serializer.Encode(id, value));
        _read = serializer.Decode<T>(id, _payload);
        foreach (var index in collection.Indexes)
        {
            if (index.Differ(value, _read))
            {
                throw new KvIndexException(
                    index.Name,
                    $"The field of the index '{index.Name}' changes when '{TextKeys.Excerpt(id)}' is serialized and "
                    + "read again. It must depend only on properties that the serializer both writes and sets.");
            }
        }
    }

    public Key Id => _id;

    public int PayloadBytes => _payload.Length;

    /// <summary>Stores this program's new indexes, and creates the collection if there is none.</summary>
    /// <returns>A definition by which this program can put.</returns>
    /// <exception cref="KvIndexException">This program lacks an index without which nobody may put.</exception>
    public static async Task<StoredCollection> DefineAsync(
        KvCollection<T> collection, CollectionStore store, CancellationToken cancellation)
    {
        for (var (attempts, round) = (store.Attempts(), 0); ; round++)
        {
            var stored = await store.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
            if (stored is { Layout: not (CollectionLayout.Dropped or CollectionLayout.Global) }
                && ReferenceEquals(collection.Extend(stored), stored))
            {
                return stored;
            }

            await (round == 0 ? Task.CompletedTask : store.PauseAsync(attempts, cancellation)).ConfigureAwait(false);
            await DefinitionTurns.ChangeOrWaitAsync(store.Whole, store.Keys, () => ChangeAsync(stored), cancellation)
                .ConfigureAwait(false);
        }

        async Task ChangeAsync(StoredCollection? read)
        {
            // Values without a definition are what a recovery or a partial restore has left. Their indexes have to be
            // built anew, and only a migration reaches the values that have no local entries.
            var isEmpty = read is null && !await store.HasValuesAsync(cancellation).ConfigureAwait(false);
            var layout = isEmpty ? CollectionLayout.Local : CollectionLayout.Migrating;

            // A hidden collection has the optional indexes that the visible one has.
            var like = store.VisibleName is { } name
                ? await new CollectionStore(store.Whole, new(name)).ReadDefinitionAsync(cancellation)
                    .ConfigureAwait(false)
                : null;
            await store.ChangeAsync(
                stored => stored switch
                {
                    null when read is not null => null,
                    null => collection.Extend(new(1, []) { Layout = layout }, isEmpty, like),
                    { Layout: CollectionLayout.Dropped } =>
                        collection.Extend(stored with { Layout = CollectionLayout.Local }, isEmpty: true, like),
                    _ => collection.Extend(stored),
                },
                cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Without a unique index, the put is a single request that reads nothing.</summary>
    /// <returns>Null if it needs a transaction, or another definition.</returns>
    public Put? AsRequest(StoredCollection definition) =>
        definition.Layout == CollectionLayout.Local && _collection.Fits(definition)
        && !definition.Indexes.Any(static index => index.IsUnique)
            ? new(
                _store.Keys.Value(_id.Span),
                CollectionWriter.Checked(_store, definition, _id, _payload, FieldsBy(definition, _payload)).Bytes)
            : null;

    public async Task SendAsync(IKvStore view, CancellationToken cancellation)
    {
        if (_store.Remembered is { } known && AsRequest(known) is { } put)
        {
            if (await _store.TrySendAsync(put, cancellation).ConfigureAwait(false) is not null)
            {
                return;
            }

            await _store.RefreshAsync(known.Version, cancellation).ConfigureAwait(false);
        }

        await view.TransactAsync(WriteAsync, cancellation).ConfigureAwait(false);
    }

    /// <param name="expected">The revision that the value must have. With null, it must be absent.</param>
    public Task<bool> SendIfAsync(IKvStore view, Revision? expected, CancellationToken cancellation) =>
        view.TransactAsync(
            async transaction =>
            {
                var key = _store.Keys.Value(_id.Span);
                if ((await transaction.ReadAsync(key).ConfigureAwait(false))?.Revision != expected)
                {
                    return false;
                }

                transaction.NoteRead<T>(key);
                await WriteAsync(transaction).ConfigureAwait(false);
                return true;
            },
            cancellation);

    public async Task WriteAsync(KvTransaction transaction)
    {
        var key = _store.Keys.Value(_id.Span);
        var readAs = transaction.TypeToUpdate(key, _read);
        var definition = await DefinitionAsync(transaction.Cancellation).ConfigureAwait(false);
        if (readAs is null && !transaction.HasFound(key) && AsRequest(definition) is { } put)
        {
            transaction.Write(put);
            transaction.Uses(_store.Keys.Name, later => _store.RefreshAsync(definition.Version, later));
            return;
        }

        transaction.GuessAbsent(key);
        var writer = new CollectionWriter(_store, transaction);
        var stored = await writer.ReadAsync(_id).ConfigureAwait(false);
        var payload = readAs is null
            ? _payload
            : _store.Whole.Options.Serializer.Update(_id, readAs, stored?.Payload, _payload);
        await writer.PutAsync(definition, _id, payload, FieldsBy(definition, payload)).ConfigureAwait(false);
    }

    public Task<StoredCollection> DefinitionAsync(CancellationToken cancellation) =>
        _store.Remembered is { } remembered && _collection.Fits(remembered)
            ? Task.FromResult(remembered)
            : DefineAsync(_collection, _store, cancellation);

    /// <summary>An index that this program lacks is left out, so the value does not cover it.</summary>
    private List<IndexFields> FieldsBy(StoredCollection definition, ReadOnlyMemory<byte> payload)
    {
        var known = new List<IndexFields>(definition.Indexes.Length);
        foreach (var stored in definition.Indexes)
        {
            if (_collection.Find(stored) is { } own)
            {
                known.Add(own.FieldsOf(stored, _id, _read));
            }
        }

        return known.Count == definition.Indexes.Length || payload.Length <= StoredValue.UncoveredBytesMax
            ? known
            : throw new KvValueException(
                $"The value '{TextKeys.Excerpt(_id)}' of '{_store.Name}' has {payload.Length} bytes, but a program "
                + $"that lacks one of its indexes can put only {StoredValue.UncoveredBytesMax}.");
    }
}
