using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>
/// Values of one type under string IDs, with indexes that change in the same transaction as the values. This object is
/// only the definition, so keep it in a static field. It uses the prefix and the serializer of the store that it gets.
/// </summary>
/// <remarks>The values are not ordinary keys, because a put or a delete that passed the collection would leave its
/// indexes wrong. The methods throw a <see cref="KvException"/> if they fail.</remarks>
[SuppressMessage("Naming", "CA1711", Justification = "Document databases use this term.")]
public sealed class KvCollection<T>
{
    private const int IndexesMax = 16;

    private const int NameBytesMax = 256;
    private const int IdBytesMax = 1_024;

    private readonly Key _name;
    private TaskCompletionSource _indexWanted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="name">Up to 256 bytes. With a hash tag in it, the whole collection is in one shard.</param>
    /// <param name="indexes">Up to 16, with different names.</param>
    /// <exception cref="ArgumentException">The name or the list of indexes is invalid.</exception>
    public KvCollection(string name, params KvIndex<T>[] indexes)
    {
        ArgumentNullException.ThrowIfNull(indexes);
        (Name, _name, Indexes) = (name, Checked(name, NameBytesMax, "A collection's name"), [.. indexes]);
        if (Array.Exists(indexes, index => index is null))
        {
            throw new ArgumentException(
                "An index is null. Declare static indexes above their collection.", nameof(indexes));
        }

        if (indexes.Length > IndexesMax || indexes.DistinctBy(index => index.Name).Count() < indexes.Length)
        {
            throw new ArgumentException(
                $"A collection can have {IndexesMax} indexes, and their names must differ.", nameof(indexes));
        }
    }

    /// <summary>The name under which the collection is stored.</summary>
    public string Name { get; }

    internal ImmutableArray<KvIndex<T>> Indexes { get; }

    /// <summary>This process is about to add the indexes that a store lacks, so lookups wait for those too.</summary>
    internal bool IsBuiltInBackground { get; set; }

    /// <summary>Completes when a lookup next waits for an index, which wakes the build in the background.</summary>
    internal Task IndexWanted => Volatile.Read(ref _indexWanted).Task;

    /// <summary>Adds or replaces a value, which may take 1 MiB together with its index entries.</summary>
    /// <param name="id">Up to 1,024 bytes.</param>
    /// <exception cref="KvIndexException">A unique field is taken, or this program lacks a unique index.</exception>
    public Task PutAsync(IKvStore store, string id, T value, CancellationToken cancellation = default) =>
        TracedAsync("put", store, async () =>
        {
            await new CollectionPut<T>(this, In(store), IdOf(id), value).SendAsync(store, cancellation)
                .ConfigureAwait(false);
            return true;
        });

    /// <inheritdoc cref="PutAsync(IKvStore, string, T, CancellationToken)"/>
    /// <remarks>If the transaction has read or found the value, it keeps the stored properties that
    /// <typeparamref name="T"/> does not have.</remarks>
    public Task PutAsync(KvTransaction transaction, string id, T value)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var put = new CollectionPut<T>(this, In(transaction.Store, transaction), IdOf(id), value);
        return transaction.Expect(put.WriteAsync(transaction));
    }

    /// <summary>Adds a value, unless the collection has one with this ID.</summary>
    /// <returns>False if it has one, and nothing was changed.</returns>
    /// <inheritdoc cref="PutAsync(IKvStore, string, T, CancellationToken)" path="/param|/exception"/>
    public async Task<bool> TryAddAsync(IKvStore store, string id, T value, CancellationToken cancellation = default) =>
        await TracedAsync("add", store, () => new CollectionPut<T>(this, In(store), IdOf(id), value)
            .SendIfAsync(store, expected: null, cancellation)).ConfigureAwait(false);

    /// <summary>Replaces a value only if it has not changed since you read it. Like any update, it keeps the stored
    /// properties that <typeparamref name="T"/> does not have.</summary>
    /// <param name="expected">The <see cref="KvEntry{T}.Revision"/> that you read.</param>
    /// <returns>False if the value has another revision, or is absent.</returns>
    /// <inheritdoc cref="PutAsync(IKvStore, string, T, CancellationToken)" path="/exception"/>
    public async Task<bool> TryReplaceAsync(
        IKvStore store, string id, T value, Revision expected, CancellationToken cancellation = default) =>
        await TracedAsync("replace", store, () => new CollectionPut<T>(this, In(store), IdOf(id), value)
            .SendIfAsync(store, expected, cancellation)).ConfigureAwait(false);

    /// <summary>Deletes a value only if it has not changed since you read it.</summary>
    /// <inheritdoc cref="TryReplaceAsync" path="/param|/returns"/>
    public Task<bool> TryDeleteAsync(
        IKvStore store, string id, Revision expected, CancellationToken cancellation = default) =>
        TracedAsync("delete", store, () => store.TransactAsync(
            async transaction =>
                await transaction.ReadAsync(In(store).Keys.Value(IdOf(id).Span)).ConfigureAwait(false) is { } stored
                && stored.Revision == expected && await DeleteAsync(transaction, id).ConfigureAwait(false),
            cancellation));

    /// <summary>Adds or replaces any number of values, in steps between which other writes go on. Of several values
    /// with one ID, the last one stays.</summary>
    /// <remarks>It is not atomic, and after a failure some of the values may be stored. The timeout is that of each
    /// step. The values of one step are written in any order, so do not move a unique field from one to another.
    /// </remarks>
    /// <param name="values">It is enumerated once, step by step, so it need not fit into memory.</param>
    /// <param name="idOf">Returns a value's ID.</param>
    /// <param name="progress">Gets the number of values that are done, after each step.</param>
    /// <inheritdoc cref="PutAsync(IKvStore, string, T, CancellationToken)" path="/exception"/>
    public Task PutManyAsync(
        IKvStore store, IEnumerable<T> values, Func<T, string> idOf, IProgress<long>? progress = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(values);
        ArgumentNullException.ThrowIfNull(idOf);
        return new BulkChanges<T>(this, store, progress, cancellation).PutAsync(values, value => IdOf(idOf(value)));
    }

    /// <summary>Replaces each value that matches a query with a function of it, in steps between which other writes go
    /// on. The values keep the stored properties that <typeparamref name="T"/> does not have.</summary>
    /// <remarks>Each value is changed in a transaction of its own, and only if it still matches then. One that others
    /// add or change meanwhile can be missed. After a failure, some of the values may be changed.</remarks>
    /// <param name="update">It runs on several threads at once, and again after a conflict.</param>
    /// <param name="progress">Gets the number of values that were changed, after each step.</param>
    /// <returns>The number of values that were changed.</returns>
    public Task<long> UpdateManyAsync(
        IKvStore store, KvQuery<T> query, Func<T, T> update, IProgress<long>? progress = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return new BulkChanges<T>(this, store, progress, cancellation).ChangeAsync(
            Checked(query), (transaction, id, value) => PutAsync(transaction, id, update(value)));
    }

    /// <summary>Deletes each value that matches a query, in steps between which other writes go on.</summary>
    /// <inheritdoc cref="UpdateManyAsync" path="/remarks|/param[@name='progress']|/returns"/>
    public Task<long> DeleteManyAsync(
        IKvStore store, KvQuery<T> query, IProgress<long>? progress = null, CancellationToken cancellation = default) =>
        new BulkChanges<T>(this, store, progress, cancellation).ChangeAsync(
            Checked(query), (transaction, id, _) => DeleteAsync(transaction, id));

    /// <summary>Deletes a value with its index entries.</summary>
    /// <returns>False if there was none.</returns>
    public Task<bool> DeleteAsync(IKvStore store, string id, CancellationToken cancellation = default) =>
        TracedAsync(
            "delete", store, () => store.TransactAsync(transaction => DeleteAsync(transaction, id), cancellation));

    /// <inheritdoc cref="DeleteAsync(IKvStore, string, CancellationToken)"/>
    public Task<bool> DeleteAsync(KvTransaction transaction, string id) =>
        transaction.Expect(WriterIn(transaction).DeleteAsync(IdOf(id)));

    /// <summary>Reads a value.</summary>
    /// <returns>The value, or the type's default if there is none.</returns>
    public Task<T?> GetAsync(IKvStore store, string id, CancellationToken cancellation = default) =>
        TracedAsync("get", store, () => ReaderOf(store).GetAsync(IdOf(id), cancellation));

    /// <inheritdoc cref="GetAsync(IKvStore, string, CancellationToken)"/>
    public Task<T?> GetAsync(KvTransaction transaction, string id) => ReaderIn(transaction).GetComparedAsync(IdOf(id));

    /// <summary>Reads a value with its revision, for <see cref="TryReplaceAsync"/> or <see cref="TryDeleteAsync"/>.
    /// </summary>
    /// <returns>Null if there is none.</returns>
    public Task<KvEntry<T>?> GetEntryAsync(IKvStore store, string id, CancellationToken cancellation = default) =>
        TracedAsync("get", store, () => ReaderOf(store).GetEntryAsync(IdOf(id), cancellation));

    /// <summary>Reads the values of many IDs in few requests. They are not read at one instant.</summary>
    /// <returns>The values that exist, each once, in the order in which their IDs were given.</returns>
    public Task<IReadOnlyList<KvEntry<T>>> GetManyAsync(
        IKvStore store, IEnumerable<string> ids, CancellationToken cancellation = default) =>
        TracedAsync(
            "get-many", store, () => ReaderOf(store).GetManyAsync([.. ids.Select(IdOf).Distinct()], cancellation));

    /// <summary>Lists all values in the order of their IDs, which are the entries' keys.</summary>
    public IAsyncEnumerable<KvEntry<T>> ListAsync(IKvStore store, CancellationToken cancellation = default) =>
        ReaderOf(store).ListAsync(cancellation);

    /// <summary>Lists all values in the order of their IDs, as if the transaction's writes were committed.</summary>
    /// <inheritdoc cref="FindAsync(KvTransaction, KvQuery{T})" path="/remarks"/>
    public IAsyncEnumerable<KvEntry<T>> ListAsync(KvTransaction transaction) =>
        ReaderIn(transaction).ListAsync(transaction.Cancellation);

#pragma warning disable RS0026 // The overloads differ in the types of their required parameters.
    /// <summary>Reads one page of all values, in the order of their IDs.</summary>
    /// <param name="size">The number of values in a page, from 1 to 10,000.</param>
    /// <param name="after">The previous page's <see cref="KvPage{T}.Next"/>. Null or empty reads the first.</param>
    /// <exception cref="ArgumentException"><paramref name="after"/> is not such a cursor.</exception>
    public Task<KvPage<T>> ListPageAsync(
        IKvStore store, int size, string? after = null, CancellationToken cancellation = default) =>
        ReaderOf(store).ListPageAsync(new KvPaging(size).Size, after, cancellation);

    /// <inheritdoc cref="ListPageAsync(IKvStore, int, string, CancellationToken)"/>
    public Task<KvPage<T>> ListPageAsync(KvTransaction transaction, int size, string? after = null) =>
        ReaderIn(transaction).ListPageAsync(new KvPaging(size).Size, after, transaction.Cancellation);

    /// <summary>
    /// Lists the values that match a query, in the order of its index. Each matched when it was read. One whose field
    /// changes during the listing can be missed. None of the first million results appears a second time, and a loop
    /// that changes what it finds comes to an end.
    /// </summary>
    /// <exception cref="KvIndexException">The index was not built in time, or differs from the stored one.</exception>
    public IAsyncEnumerable<KvEntry<T>> FindAsync(
        IKvStore store, KvQuery<T> query, CancellationToken cancellation = default) =>
        LookupOf(ReaderOf(store), query).FindAsync(cancellation);

    /// <summary>Lists the values that match a query, as if the transaction's writes were committed.</summary>
    /// <remarks>The transaction is repeated if others change the results that it has read, also by a new value that
    /// matches. Its own writes have no revision yet.</remarks>
    /// <exception cref="KvIndexException">The index was not built in time, or differs from the stored one.</exception>
    public IAsyncEnumerable<KvEntry<T>> FindAsync(KvTransaction transaction, KvQuery<T> query) =>
        LookupOf(ReaderIn(transaction), query).FindAsync(transaction.Cancellation);

    /// <summary>Reads one page of the values that match a query. It costs the same wherever it begins.</summary>
    /// <remarks>A page begins behind the place of the previous one's last value, even if that has been changed or
    /// deleted. A value whose sort field changes between two pages can be in both, or in neither.</remarks>
    /// <inheritdoc cref="ListPageAsync(IKvStore, int, string, CancellationToken)" path="/param|/exception"/>
    /// <exception cref="KvIndexException">The index was not built in time, or differs from the stored one.</exception>
    public Task<KvPage<T>> FindPageAsync(
        IKvStore store, KvQuery<T> query, int size, string? after = null, CancellationToken cancellation = default) =>
        FindPageAsync(store, query, new KvPaging(size) { After = after }, cancellation);

    /// <inheritdoc cref="FindPageAsync(IKvStore, KvQuery{T}, int, string, CancellationToken)"/>
    public Task<KvPage<T>> FindPageAsync(
        KvTransaction transaction, KvQuery<T> query, int size, string? after = null) =>
        FindPageAsync(transaction, query, new KvPaging(size) { After = after });

    /// <summary>Reads one page of the values that match a query, by a cursor or an offset, and their total if you ask
    /// for it. The store skips and counts values without sending them.</summary>
    /// <param name="paging">For example, <c>KvPaging.Page(number: 3, size: 20)</c>.</param>
    /// <exception cref="ArgumentException">The cursor is not one of this query.</exception>
    /// <exception cref="KvIndexException">An index was not built in time, or differs from the stored one.</exception>
    public Task<KvPage<T>> FindPageAsync(
        IKvStore store, KvQuery<T> query, KvPaging paging, CancellationToken cancellation = default) =>
        LookupOf(ReaderOf(store), query)
            .PageAsync(paging ?? throw new ArgumentNullException(nameof(paging)), cancellation);

    /// <inheritdoc cref="FindPageAsync(IKvStore, KvQuery{T}, KvPaging, CancellationToken)"/>
    public Task<KvPage<T>> FindPageAsync(KvTransaction transaction, KvQuery<T> query, KvPaging paging) =>
        LookupOf(ReaderIn(transaction), query)
            .PageAsync(paging ?? throw new ArgumentNullException(nameof(paging)), transaction.Cancellation);

    /// <summary>Counts all values. The shards are counted at different instants.</summary>
    public Task<long> CountAsync(IKvStore store, CancellationToken cancellation = default) =>
        ReaderOf(store).CountValuesAsync(cancellation);

    /// <summary>Counts the values that match a query. One whose field changes meanwhile can be missed, or be counted
    /// twice.</summary>
    /// <exception cref="KvIndexException">The index was not built in time, or differs from the stored one.</exception>
    public Task<long> CountAsync(IKvStore store, KvQuery<T> query, CancellationToken cancellation = default) =>
        LookupOf(ReaderOf(store), query).CountAsync(cancellation);

    /// <summary>Counts all values, as if the transaction's writes were committed.</summary>
    /// <remarks>The transaction is repeated if others change the count.</remarks>
    public Task<long> CountAsync(KvTransaction transaction) =>
        ReaderIn(transaction).CountValuesAsync(transaction.Cancellation);

    /// <summary>Counts the values that match a query, as if the transaction's writes were committed.</summary>
    /// <inheritdoc cref="CountAsync(KvTransaction)" path="/remarks"/>
    /// <exception cref="KvIndexException">The index was not built in time, or differs from the stored one.</exception>
    public Task<long> CountAsync(KvTransaction transaction, KvQuery<T> query) =>
        LookupOf(ReaderIn(transaction), query).CountAsync(transaction.Cancellation);

    /// <summary>Returns the indexes that the store has. It has none before the first put.</summary>
    public async Task<IReadOnlyList<KvIndexStatus>> GetIndexesAsync(
        IKvStore store, CancellationToken cancellation = default)
    {
        var stored = await In(store).ReadDefinitionAsync(cancellation).ConfigureAwait(false);
        return [.. stored?.Indexes.Select(index => new KvIndexStatus(index.Name, index.IsComplete)) ?? []];
    }

    /// <summary>
    /// Adds this definition's new indexes to the store, and completes when they have all existing values. Writes go on
    /// meanwhile. One process builds at a time, and the others wait for it. Call it again after a failure.
    /// </summary>
    /// <exception cref="KvIndexException">A value does not fit an index, or this program lacks one.</exception>
    public Task BuildIndexesAsync(IKvStore store, CancellationToken cancellation = default) =>
        BuildIndexesAsync(store, progress: null, cancellation);

    /// <inheritdoc cref="BuildIndexesAsync(IKvStore, CancellationToken)"/>
    /// <param name="progress">Gets the number of values that this call has indexed, after each step.</param>
    public Task BuildIndexesAsync(
        IKvStore store, IProgress<long>? progress, CancellationToken cancellation = default) =>
        new IndexBuild<T>(this, In(store), progress).RunAsync(cancellation);

    /// <summary>
    /// Computes the fields of all stored values again, to notice an index whose function or enum has changed. Its
    /// lookups then throw. A large collection is read only once for each build of your program. It also names the
    /// stored indexes because of which this program cannot put. <c>WithCollection</c> does this in the background.
    /// </summary>
    /// <returns>Warnings that name the index and the remedy. There are none if nothing was noticed.</returns>
    public async Task<IReadOnlyList<string>> CheckIndexesAsync(
        IKvStore store, CancellationToken cancellation = default) =>
        await new IndexCheck<T>(this, In(store).Current).CheckAllAsync(isPaced: false, cancellation)
            .ConfigureAwait(false);

    /// <summary>
    /// Removes an index and its entries from the store. A program that still defines it adds it again, unless it is
    /// <see cref="KvIndex{T}.IsOptional"/> there.
    /// </summary>
    /// <returns>False if the store had no such index.</returns>
    public Task<bool> DropIndexAsync(IKvStore store, string name, CancellationToken cancellation = default) =>
        DropIndexAsync(store, name, progress: null, cancellation);

    /// <inheritdoc cref="DropIndexAsync(IKvStore, string, CancellationToken)"/>
    /// <param name="progress">Gets the number of values and unique entries that are done, after each step.</param>
    public Task<bool> DropIndexAsync(
        IKvStore store, string name, IProgress<long>? progress, CancellationToken cancellation = default) =>
        new CollectionChanges(In(store), progress).DropIndexAsync(TextKeys.CheckedName(name, "an index"), cancellation);

    /// <summary>
    /// Deletes all values and indexes. Puts are refused until it ends, and a later one creates the collection anew.
    /// Call it again after a failure.
    /// </summary>
    /// <returns>False if the store had no such collection.</returns>
    public Task<bool> DropAsync(IKvStore store, CancellationToken cancellation = default) =>
        DropAsync(store, progress: null, cancellation);

    /// <inheritdoc cref="DropAsync(IKvStore, CancellationToken)"/>
    /// <param name="progress">Gets the number of values and unique entries that are deleted, after each step.</param>
    public Task<bool> DropAsync(IKvStore store, IProgress<long>? progress, CancellationToken cancellation = default) =>
        new CollectionChanges(In(store), progress).DropAsync(cancellation);
#pragma warning restore RS0026

    /// <summary>
    /// Completes when the collection has local indexes. The store migrates a collection with global indexes by itself,
    /// so this only makes it happen now. The collection serves meanwhile. Call it again after a failure.
    /// </summary>
    /// <returns>False if there was nothing to migrate.</returns>
    public Task<bool> MigrateAsync(IKvStore store, CancellationToken cancellation = default) =>
        new CollectionChanges(In(store)).MigrateAsync(cancellation);

    /// <param name="transaction">If it works on a hidden model, the collection is that model's.</param>
    internal CollectionStore In(IKvStore store, KvTransaction? transaction = null)
    {
        var name = KvStore.Of(store).Options.Prefix?.Add(_name) ?? _name;
        return transaction?.Hidden is { } hidden && hidden.Has(name.Span)
            ? new(store, new(hidden.Names.Add(name))) { VisibleName = name }
            : new(store, new(name));
    }

    internal void WantIndex() =>
        Interlocked.Exchange(ref _indexWanted, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    internal KvIndex<T>? Find(string name)
    {
        foreach (var own in Indexes)
        {
            if (own.Name == name)
            {
                return own;
            }
        }

        return null;
    }

    private static Key IdOf(string id) => Checked(id, IdBytesMax, "An ID");

    private static Key Checked(string text, int bytesMax, string what) =>
        TextKeys.Strict.GetBytes(text ?? "") is var bytes && bytes.Length > 0 && bytes.Length <= bytesMax
            ? Key.Of(bytes)
            : throw new ArgumentException($"{what} must have 1 to {bytesMax} bytes, but this one has {bytes.Length}.");

    private Task<TResult> TracedAsync<TResult>(string operation, IKvStore store, Func<Task<TResult>> call) =>
        CallSpans.Current is null ? call() : CallSpans.AroundAsync(operation, In(store).Name, call);

    private IndexLookup<T> LookupOf(CollectionReader<T> reader, KvQuery<T> query) => new(this, reader, Checked(query));

    private FieldQuery Checked(KvQuery<T> query)
    {
        ArgumentNullException.ThrowIfNull(query);
        foreach (var (index, _) in query.Fields.Conditions)
        {
            if (Find(index.Name)?.Kind != index.Kind)
            {
                throw new ArgumentException(
                    $"The collection '{Name}' was created without the index '{index.Name}'.", nameof(query));
            }
        }

        return query.Fields.Checked();
    }

    private CollectionReader<T> ReaderOf(IKvStore store) => new(this, store, KvTransaction.Ambient);

    private CollectionReader<T> ReaderIn(KvTransaction transaction) =>
        new(this, (transaction ?? throw new ArgumentNullException(nameof(transaction))).Store, transaction);

    private CollectionWriter WriterIn(KvTransaction transaction) =>
        new(In((transaction ?? throw new ArgumentNullException(nameof(transaction))).Store, transaction), transaction);
}
