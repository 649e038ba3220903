using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Changes values and their index entries in one transaction.</summary>
internal sealed class CollectionWriter<T>(KvCollection<T> collection, KvTransaction transaction)
{
    /// <summary>A put deletes the old entries, reads the new unique ones, and writes the new ones. With so many, all of
    /// that still fits into one transaction, so a stored value can always be replaced or deleted.</summary>
    private const int EntriesMax = 300;

    private readonly CollectionKeys _keys = collection.KeysIn(transaction.Store);

    /// <summary>Any copy will do, because they all change together. A transaction keeps to one.</summary>
    public async Task<StoredCollection?> DefinitionAsync()
    {
        var copy = (int)((uint)RuntimeHelpers.GetHashCode(transaction) % CollectionKeys.DefinitionCopies);
        return StoredCollection.Decode(await transaction.GetAsync(_keys.Definition(copy)).ConfigureAwait(false));
    }

    public async Task<StoredValue?> ReadAsync(Key id) =>
        StoredValue.Decode(await transaction.GetAsync(_keys.Value(id.Span)).ConfigureAwait(false));

    /// <summary>Stores this program's new indexes.</summary>
    public async Task<StoredCollection> DefineAsync()
    {
        var stored = await DefinitionAsync().ConfigureAwait(false);
        var definition = collection.Extend(stored);
        if (definition != stored)
        {
            definition.WriteTo(transaction, _keys);
        }

        return definition;
    }

    public async Task PutAsync(Key id, ReadOnlyMemory<byte> payload, T value)
    {
        var defining = DefineSeparatelyAsync();
        await Task.WhenAll(defining, ReadAsync(id)).ConfigureAwait(false);
        var entries = (
            from stored in (await defining.ConfigureAwait(false)).Indexes
            let index = collection.Own(stored)
            from entry in index.EntriesOf(stored, id, value)
            select (Index: index, Entry: entry, Key: _keys.Entry(entry.Span))).ToList();
        if (entries.Count > EntriesMax)
        {
            var most = entries.CountBy(one => one.Index.Name).MaxBy(index => index.Value);
            throw new KvIndexException(
                most.Key,
                $"The value '{TextKeys.Excerpt(id)}' of '{collection.Name}' needs {entries.Count} index entries, "
                + $"{most.Value} of them in '{most.Key}', but a value can have {EntriesMax}.");
        }

        var unique = entries.FindAll(one => one.Index.IsUnique);
        await Task.WhenAll(unique.Select(one => transaction.GetAsync(one.Key))).ConfigureAwait(false);
        lock (transaction.Gate)
        {
            unique.ForEach(one => CheckFree(one.Index, one.Key, id));
            Replace(id, new StoredValue(payload, [.. entries.Select(one => one.Entry)]));
        }
    }

    public async Task<bool> DeleteAsync(Key id)
    {
        await ReadAsync(id).ConfigureAwait(false);
        lock (transaction.Gate)
        {
            return Replace(id, null);
        }
    }

    /// <summary>Stores this program's new indexes in a transaction of their own. This attempt has read the old
    /// definition, so it goes on only to be repeated.</summary>
    private async Task<StoredCollection> DefineSeparatelyAsync()
    {
        var stored = await DefinitionAsync().ConfigureAwait(false);
        var definition = collection.Extend(stored);
        if (definition != stored)
        {
            var (store, cancellation) = (transaction.Store, transaction.Cancellation);
            await DefinitionTurns.DefineOrWaitAsync(
                store,
                _keys,
                () => store.TransactAsync(own => new CollectionWriter<T>(collection, own).DefineAsync(), cancellation),
                cancellation).ConfigureAwait(false);
            transaction.MustBeRepeated = true;
        }

        return definition;
    }

    private void CheckFree(KvIndex<T> index, Key entry, Key id)
    {
        if (transaction.Recall(entry) is { } bytes && Key.Of(bytes) is var owner && owner != id)
        {
            throw new KvIndexException(
                index.Name,
                $"The index '{index.Name}' of '{collection.Name}' is unique, but '{TextKeys.Excerpt(id)}' has the same "
                + $"field as '{TextKeys.Excerpt(owner)}'.")
            { ConflictingId = TextKeys.TextOf(owner) };
        }
    }

    /// <returns>Whether the ID had a value.</returns>
    private bool Replace(Key id, StoredValue? next)
    {
        var key = _keys.Value(id.Span);
        var before = StoredValue.Decode(transaction.Recall(key));
        var bytes = next?.Encode();
        if (bytes?.Length > StoreLimits.ValueBytesCeiling)
        {
            throw new KvValueException(
                $"The value '{TextKeys.Excerpt(id)}' of '{collection.Name}' has {bytes.Length} bytes with its index "
                + $"entries, but a collection allows {StoreLimits.ValueBytesCeiling}.");
        }

        transaction.Write(key, bytes);
        var (old, wanted) = (before?.Entries ?? [], next?.Entries ?? []);
        foreach (var entry in old.Except(wanted).Concat(wanted.Except(old)))
        {
            transaction.Write(_keys.Entry(entry.Span), wanted.Contains(entry) ? id.Span.ToArray() : null);
        }

        return before is not null;
    }
}
