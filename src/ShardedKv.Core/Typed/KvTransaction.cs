using System.Collections.Immutable;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

/// <summary>
/// One attempt of <see cref="KvUpdates.TransactAsync{T}"/>. It remembers what it reads, and keeps its writes until the
/// callback has returned. It is thread-safe, so reads can run in parallel.
/// </summary>
/// <remarks>
/// <para>
/// The keys that it reads and the keys that it writes count together, up to <see cref="Transaction.OperationsMax"/>.
/// It can write values of up to 1 MiB, and <see cref="Transaction.BytesMax"/> in all.
/// </para>
/// <para>
/// An attempt that is going to be repeated can see old values, and its keys at different instants. So the callback's
/// exception is thrown only if no key that it read has changed. A transaction that only reads gets its keys at one
/// instant when it is repeated, so writers cannot starve it, unless it runs on a fenced view or reads more than 8 MiB.
/// </para>
/// </remarks>
public sealed partial class KvTransaction
{
    private readonly Lock _lock = new();
    private readonly KvStore _store;
    private readonly UpdateReads _reads;
    private readonly CancellationToken _cancellation;

    /// <summary>Null stands for an absent key.</summary>
    private readonly SortedDictionary<Key, Found?> _read = [];

    private readonly SortedDictionary<Key, (ReadOnlyMemory<byte>? Value, KvWrite Request)> _written = [];

    /// <summary>Keys that it has in memory without having used them. The commit compares only those that it then reads.
    /// </summary>
    private readonly Dictionary<Key, Found?> _ahead = [];

    /// <summary>The revisions at which lookups have found values. They count only if the value is also read.</summary>
    private Dictionary<Key, Revision>? _found;

    /// <summary>The types as which the callback has read values. A put of such a type is an update.</summary>
    private Dictionary<Key, Type>? _readAs;
    private List<Task>? _changes;

    /// <summary>The collections into which it has put values, each with the call that reads its definition again.
    /// </summary>
    private Dictionary<Key, Func<CancellationToken, Task>>? _collections;
    private Dictionary<Key, Task<bool>>? _checks;
    private TransactionRanges? _ranges;

    /// <summary>What <see cref="_ranges"/> had when the attempt ended.</summary>
    private ImmutableArray<CollectionReads>? _rangesRead;

    /// <summary>It has read a key from a replica that may be behind.</summary>
    private bool _mayBeStale;

    /// <summary>The keys in <see cref="_ahead"/> were not all read at one instant.</summary>
    private bool _isAheadMixed;

    private bool _hasEnded;

    internal KvTransaction(KvStore store, UpdateReads reads, CancellationToken cancellation) =>
        (_store, _reads, _cancellation) = (store, reads, cancellation);

    internal KvStore Store => _store;

    internal CancellationToken Cancellation => _cancellation;

    /// <summary>Hold it to recall and write several keys in one step.</summary>
    internal Lock Gate => _lock;

    /// <summary>Only for an attempt that has ended.</summary>
    private ImmutableArray<CollectionReads> RangesRead => _rangesRead ??= _ranges?.ToReads() ?? [];

    /// <summary>Reads a key. It sees this transaction's own writes, and gives the same result when repeated.</summary>
    /// <returns>The value, or the type's default if the key is absent.</returns>
    public async Task<T?> GetAsync<T>(string key)
    {
        var name = KeyOf(key);
        if (await GetAsync(name).ConfigureAwait(false) is not { } value)
        {
            return default;
        }

        NoteRead<T>(name);
        return _store.Options.Serializer.Decode<T>(key, value);
    }

    /// <summary>Stores a value when the transaction commits. If the transaction has read the key as this type, the
    /// value keeps the stored properties that the type does not have.</summary>
    /// <param name="expiresAfter">The key's time to live, or null for none.</param>
    public void Put<T>(string key, T value, TimeSpan? expiresAfter = null)
    {
        var (name, serializer) = (TextKeys.Of(key), _store.Options.Serializer);
        var (stored, bytes) = (Hidden?.Hide(name) ?? name, serializer.Encode(name, value));
        if (TypeToUpdate(stored, value) is { } readAs)
        {
            bytes = serializer.Update(name, readAs, Recall(stored), bytes);
        }

        Write(new Put(stored, bytes) { ExpiresAfter = expiresAfter });
    }

    /// <summary>Deletes a key when the transaction commits. The key may be absent.</summary>
    public void Delete(string key) => Write(new Delete(KeyOf(key)));

    /// <summary>Reads any key, and sees the transaction's own writes. A protected key gets no prefix.</summary>
    internal async Task<ReadOnlyMemory<byte>?> GetAsync(Key key) =>
        TryRecall(key, out var bytes) ? bytes : (await ReadAsync(key).ConfigureAwait(false))?.Value;

    internal void NoteRead<T>(Key key)
    {
        lock (_lock)
        {
            (_readAs ??= [])[key] = typeof(T);
        }
    }

    /// <returns>The type as which the key was read, or null if a put of this value replaces all that it holds.
    /// </returns>
    internal Type? TypeToUpdate<T>(Key key, T value)
    {
        lock (_lock)
        {
            return _readAs?.GetValueOrDefault(key) is { } type && type.IsInstanceOfType(value) ? type : null;
        }
    }

    /// <summary>Whether the transaction has read or written a key.</summary>
    internal bool Knows(Key key) => TryRecall(key, out _);

    /// <summary>Whether a lookup or a listing of the transaction has found a value.</summary>
    internal bool HasFound(Key key)
    {
        lock (_lock)
        {
            return _found?.ContainsKey(key) == true;
        }
    }

    /// <summary>Makes a check of a collection once for all puts of the transaction.</summary>
    internal Task<bool> CheckOnceAsync(Key collection, Func<Task<bool>> check)
    {
        lock (_lock)
        {
            return (_checks ??= []).TryGetValue(collection, out var made) ? made : _checks[collection] = check();
        }
    }

    /// <summary>Notes a definition that the shards will check, and that has to be read again if one refuses it.
    /// </summary>
    internal void Uses(Key collection, Func<CancellationToken, Task> refresh)
    {
        lock (_lock)
        {
            (_collections ??= [])[collection] = refresh;
        }
    }

    /// <summary>The present value of a key that the transaction has read.</summary>
    internal ReadOnlyMemory<byte>? Recall(Key key) =>
        TryRecall(key, out var bytes) ? bytes : throw new InvalidOperationException($"'{key}' has not been read.");

    /// <summary>Reads any key from the store, without regard to the transaction's own writes. The commit compares it.
    /// </summary>
    internal async Task<Found?> ReadAsync(Key key)
    {
        if (!TryPeek(key, out var found))
        {
            var mayBeStale = LargeLimits is null && _reads.MayBeStale(key);
            if (mayBeStale)
            {
                _mayBeStale = true;
            }

            found = await _reads.ReadAsync(key, _cancellation, mayBeStale).ConfigureAwait(false);
        }

        lock (_lock)
        {
            CheckOpen();
            _readBytes += _read.TryAdd(key, found) && !_ahead.ContainsKey(key) ? BytesOf(key, found?.Value) : 0;
            return _read[key];
        }
    }

    /// <summary>What was read ahead for a key. This does not make the commit compare it.</summary>
    internal bool TryPeek(Key key, out Found? found)
    {
        lock (_lock)
        {
            return _ahead.TryGetValue(key, out found);
        }
    }

    /// <summary>Notes a lookup, a listing or a count, which the commit then checks. Await it before that read begins.
    /// </summary>
    internal Task<RangeProgress> BeginRangeAsync(CollectionKeys keys, bool isCount, LevelWatch level)
    {
        lock (_lock)
        {
            CheckOpen();
            _ranges ??= new(_store, level);
        }

        return _ranges.BeginAsync(keys, isCount, _cancellation);
    }

    /// <summary>What a key holds for this transaction, given what a lookup has found in the store.</summary>
    /// <remarks>The values that it goes on to read or change are compared with the revision that the lookup has seen.
    /// Below <see cref="FeatureLevels.Lookups"/>, nothing else of a lookup is checked.</remarks>
    internal Found? Overlay(Key key, Found? stored)
    {
        lock (_lock)
        {
            if (_written.TryGetValue(key, out var written))
            {
                return written.Value is { } value ? new Found(value, default) : null;
            }

            if (_read.TryGetValue(key, out var read))
            {
                return read;
            }

            _ = stored is not null && (_found ??= []).TryAdd(key, stored.Revision);
            return stored;
        }
    }

    /// <summary>What it has written in a range so far, in order. A null value stands for a deletion.</summary>
    internal List<(Key Key, ReadOnlyMemory<byte>? Value)> WritesIn(KeyRange range)
    {
        lock (_lock)
        {
            return [.. _written.Where(write => range.Contains(write.Key)).Select(one => (one.Key, one.Value.Value))];
        }
    }

    /// <summary>Stores bytes under any key when the transaction commits. Null deletes the key.</summary>
    internal void Write(Key key, byte[]? value) => Write(value is null ? new Delete(key) : new Put(key, value));

    /// <param name="write">A <see cref="Core.Requests.Put"/> or a <see cref="Core.Requests.Delete"/>.</param>
    internal void Write(KvWrite write)
    {
        var value = (write as Put)?.Value;
        lock (_lock)
        {
            CheckOpen();
            _writtenBytes += BytesOf(write.Key, value)
                - (_written.TryGetValue(write.Key, out var before) ? BytesOf(write.Key, before.Value) : 0);
            _written[write.Key] = (value, write);
        }
    }

    /// <summary>Notes a call that reads before it writes. A commit before its end would silently lack it.</summary>
    internal TTask Expect<TTask>(TTask change)
        where TTask : Task
    {
        lock (_lock)
        {
            (_changes ??= []).Add(change);
            return change;
        }
    }

    /// <summary>To be called when the callback has returned.</summary>
    internal void CheckAwaited()
    {
        lock (_lock)
        {
            _changes = _changes?.Exists(change => !change.IsCompleted) != true
                ? null
                : throw new InvalidOperationException(
                    "The transaction's callback has returned without awaiting a change of a collection or a reminder. "
                    + "Nothing was committed.");
        }
    }

    /// <summary>Ends the attempt. One that only reads keys, or only writes, cannot starve, so it takes no turns.
    /// </summary>
    /// <remarks>A whole collection has one more key here. Lookups read it, and changes of values write it.</remarks>
    /// <returns>False if it must not commit, because an older call goes first.</returns>
    internal bool HasTurn(UpdateTurns.Call call)
    {
        lock (_lock)
        {
            _hasEnded = true;
            return (_ranges is null && (_read.Count == 0 || _written.Count == 0)) || call.MayWrite(
                _read.Keys.Concat(RangesRead.Select(reads => reads.Keys.Value([]))),
                _written.Keys.Concat(_written.Keys.Select(CollectionOf).OfType<Key>().Distinct()));
        }

        static Key? CollectionOf(Key key) =>
            CollectionKeys.IsValue(key.Span, out _, out var id) ? Key.Of(key.Memory[..^id.Length]) : null;
    }

    /// <summary>Ends the attempt, and returns what its commit compares.</summary>
    internal ImmutableArray<Compare> Comparisons() => End().Comparisons;

    /// <param name="call">The call that this attempt belongs to. It may be null if nothing is written.</param>
    /// <param name="mayGiveWay">Whether the attempt may end at a locked key instead of waiting for it.</param>
    /// <returns>False if something that was read has changed or is locked, and nothing was written.</returns>
    internal async Task<bool> CommitAsync(UpdateTurns.Call? call = null, bool mayGiveWay = false)
    {
        var (comparisons, writes) = End();

        // A single read at its leader is already linearizable, and so are reads of one instant.
        if (writes.IsEmpty && RangesRead.IsEmpty && !_mayBeStale
            && (comparisons.Length <= 1 || (!_isAheadMixed && comparisons.All(read => _ahead.ContainsKey(read.Key)))))
        {
            return true;
        }

        if (writes.IsEmpty && RangesRead.IsEmpty && _store.Options.Fence is null
            && (comparisons.Length == 1 || comparisons.All(read => read.Condition is IfRevision)))
        {
            return await AreUnchangedAsync(comparisons).ConfigureAwait(false);
        }

        var store = _store;
        if (store.Options.Prefix is { } prefix
            && (_ranges is not null || _read.Keys.Concat(_written.Keys).Any(IsProtected)))
        {
            store = store.WithoutPrefix();
            writes = [.. writes.Select(write => IsProtected(write.Key) ? write : write.WithPrefix(prefix))];
            comparisons =
                [.. comparisons.Select(one => IsProtected(one.Key) ? one : one with { Key = prefix.Add(one.Key) })];
        }

        // If a key is only read or only written, another transaction can lock it without causing a conflict.
        var request = new Transaction(comparisons, writes, [])
        {
            GivesWay = mayGiveWay && _store.Region is not null && _ranges is null
                && _read.Keys.SequenceEqual(_written.Keys),
            EndsAtConflict = _store.Region is not null,
            Reads = RangesRead,
            OutcomeOnly = _store.Options.Session is null,
        };
        try
        {
            return await store.SendAsync(request, _cancellation, call).ConfigureAwait(false)
                is TransactionDone { Conflict: null };
        }
        catch (KvRejectedException refusal) when (refusal.Reason == RejectReason.CollectionChanged)
        {
            await Task.WhenAll(_collections!.Values.Select(refresh => refresh(_cancellation))).ConfigureAwait(false);
            return false;
        }
        catch (KvRejectedException refusal) when (refusal.Reason == RejectReason.FeatureLevel && !RangesRead.IsEmpty)
        {
            _ranges!.Level.Refused();
            return false;
        }
    }

    /// <summary>Drops the writes.</summary>
    /// <returns>False if the reads may never have held together.</returns>
    internal async Task<bool> AbortAsync()
    {
        lock (_lock)
        {
            _hasEnded = true;
            _written.Clear();
        }

        try
        {
            return await CommitAsync().ConfigureAwait(false);
        }
        catch (KvException)
        {
            // The callback's own exception tells the caller more than this one, unless it may rest on an old value.
            return !_mayBeStale;
        }
    }

    /// <summary>The keys that the next attempt should read at one instant. Without that, a transaction that only reads
    /// would hardly ever finish while its keys are being written.</summary>
    internal ImmutableArray<Key> KeysToReadAhead()
    {
        lock (_lock)
        {
            // A fenced read has to carry its token, which a read of many keys cannot.
            return _written.Count == 0 && _store.Options.Fence is null ? [.. _read.Keys] : [];
        }
    }

    /// <summary>Reads keys with few requests. If that fails, they are later read one by one.</summary>
    /// <param name="atOneInstant">Only before the callback, and for no more keys than a transaction can have.</param>
    internal async Task ReadAheadAsync(IEnumerable<Key> keys, bool atOneInstant = false)
    {
        foreach (var some in keys.Where(key => !TryPeek(key, out _)).Chunk(Transaction.OperationsMax))
        {
            _isAheadMixed |= !atOneInstant;
            var get = new GetMany([.. some.Select(key => _store.ViewFor(key).Options.Prefix?.Add(key) ?? key)])
            {
                NeedsNoSnapshot = !atOneInstant,
            };
            if (await _store.WithoutPrefix().AskAsync(get, cancellation: _cancellation).ConfigureAwait(false)
                    is not ManyAnswered { Replies: var replies }
                || !replies.All(reply => reply is NotFound or Found))
            {
                continue;
            }

            foreach (var (key, reply) in some.Zip(replies))
            {
                var whole = reply is Found found
                    ? found with
                    {
                        Value = await _store.ContentOfAsync(key, found.Value, _cancellation).ConfigureAwait(false),
                    }
                    : null;
                lock (_lock)
                {
                    (_ahead[key], _readBytes) = (whole, _readBytes + BytesOf(key, whole?.Value));
                }
            }

            // Only a large event comes here with more keys than its limits allow.
            if (LargeLimits is not null && Excess() is not null)
            {
                return;
            }
        }
    }

    /// <summary>Keys that still have their revisions have all had them at one instant, so a transaction that only reads
    /// needs no locks. An absent key has no revision, and may have come and gone, so that holds only if it is alone.
    /// </summary>
    private async Task<bool> AreUnchangedAsync(ImmutableArray<Compare> comparisons) => (await Task.WhenAll(
        comparisons.Select(async read =>
            await _store.ViewFor(read.Key).SendAsync(new Get(read.Key), _cancellation).ConfigureAwait(false)
                is Found found
                ? read.Condition == new IfRevision(found.Revision)
                : read.Condition is IfAbsent)).ConfigureAwait(false)).All(isUnchanged => isUnchanged);

    private static bool IsProtected(Key key) => PersistenceKeys.IsProtected(key.Span);

    private (ImmutableArray<Compare> Comparisons, ImmutableArray<KvRequest> Writes) End()
    {
        lock (_lock)
        {
            _hasEnded = true;

            // A lookup and a get may have seen different states of a value. One of the two comparisons then fails.
            var comparisons = _read.SelectMany(read =>
            {
                var own =
                    new Compare(read.Key, read.Value is { } found ? new IfRevision(found.Revision) : new IfAbsent());
                return _found?.TryGetValue(read.Key, out var seen) == true && seen != read.Value?.Revision
                    ? [own, new Compare(read.Key, new IfRevision(seen))]
                    : new[] { own };
            });
            return ([.. Assumed, .. comparisons], [.. _written.Values.Select(write => write.Request)]);
        }
    }

    private bool TryRecall(Key key, out ReadOnlyMemory<byte>? value)
    {
        lock (_lock)
        {
            CheckOpen();
            if (_written.TryGetValue(key, out var written))
            {
                value = written.Value;
                return true;
            }

            var isKnown = _read.TryGetValue(key, out var found);
            value = found?.Value;
            return isKnown;
        }
    }

    private Key KeyOf(string key) => Hidden?.Hide(TextKeys.Of(key)) ?? TextKeys.Of(key);

    private void CheckOpen()
    {
        if (_hasEnded)
        {
            throw new InvalidOperationException(
                "The transaction has ended. Use it only inside its callback, and await all of its reads there.");
        }

        if (Excess() is { } excess)
        {
            throw KvFailures.Of("The transaction", new Rejected(RejectReason.BatchBounds, excess));
        }
    }
}
