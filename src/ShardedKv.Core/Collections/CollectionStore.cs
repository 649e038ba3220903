using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>One collection in one store, whatever the type of its values. It reads and changes the definition.
/// </summary>
/// <remarks>A process remembers the definition, because no request relies on it unchecked. Shards compare a put with
/// their <see cref="VersionFence"/>, and a lookup names the revision that it expects.</remarks>
internal sealed class CollectionStore(IKvStore store, CollectionKeys keys)
{
    private readonly StoreKnowledge _known = StoreKnowledge.Of(KvStore.Of(store).Whole);

    /// <summary>The caller's view without its prefix.</summary>
    public KvStore Whole { get; } = KvStore.Of(store).WithoutPrefix();

    public CollectionKeys Keys => keys;

    /// <summary>If the collection is in a <see cref="HiddenModel"/>, the name of the one that readers see.</summary>
    public Key? VisibleName { get; init; }

    /// <summary>As messages name it, with the prefix of the view in front.</summary>
    public string Name => TextKeys.TextOf(VisibleName ?? keys.Name);

    /// <summary>The same collection with linearizable reads.</summary>
    public CollectionStore Current =>
        Whole.Options.Tier is null ? this : new(KvStore.LinearizableOf(Whole), keys) { VisibleName = VisibleName };

    /// <summary>The definition that this process has read last; null if it knows none.</summary>
    public StoredCollection? Remembered => _known.Definitions.GetValueOrDefault(keys.Name);

    public StoreKnowledge Known => _known;

    /// <summary>Whether the cluster has certainly reached <see cref="FeatureLevels.Lookups"/>.</summary>
    public bool HasAnsweredLookup => _known.Level.IsReached;

    /// <summary>Definitions and fences belong to all users of the collection, and not to the holder of a lock.
    /// </summary>
    public KvStore Unfenced =>
        Whole.Options.Fence is null ? Whole : new(Whole.Whole, Whole.Options with { Fence = null });

    /// <returns>Null if the store has none.</returns>
    public ValueTask<StoredCollection?> DefinitionAsync(CancellationToken cancellation) =>
        Remembered is { IsDropped: false } known ? new(known) : new(ReadDefinitionAsync(cancellation));

    /// <inheritdoc cref="DefinitionAsync"/>
    public async Task<StoredCollection?> ReadDefinitionAsync(CancellationToken cancellation)
    {
        if (await Unfenced.ReadAsync(keys.Definition(0), cancellation).ConfigureAwait(false) is not { } found)
        {
            Forget();
            return null;
        }

        _known.MakeRoom();
        return _known.Definitions[keys.Name] = StoredCollection.Decode(found.Value)! with { Revision = found.Revision };
    }

    /// <summary>The definition by which values may be written. No shard checks a value against global indexes, so their
    /// migration begins here.</summary>
    /// <inheritdoc cref="DefinitionAsync" path="/returns"/>
    public async ValueTask<StoredCollection?> DefinitionToWriteAsync(CancellationToken cancellation)
    {
        var definition = await DefinitionAsync(cancellation).ConfigureAwait(false);
        return definition is { Layout: CollectionLayout.Global }
            ? await RaiseFencesAsync(cancellation).ConfigureAwait(false)
            : definition;
    }

    public void Forget() => _known.Definitions.TryRemove(keys.Name, out _);

    /// <summary>Changes the definition. When it returns, no shard takes a value by an older one.</summary>
    /// <param name="change">Returns its argument, or null, to leave the definition as it is.</param>
    /// <returns>The definition before the change.</returns>
    public async Task<StoredCollection?> ChangeAsync(
        Func<StoredCollection?, StoredCollection?> change, CancellationToken cancellation)
    {
        var before = await WriteDefinitionAsync(change, cancellation).ConfigureAwait(false);
        await RaiseFencesAsync(cancellation).ConfigureAwait(false);
        return before;
    }

    /// <summary>To be called when a shard has refused a put. The cause can also be a fence that was not raised yet.
    /// </summary>
    /// <param name="version">That of the refused value.</param>
    public async Task RefreshAsync(long version, CancellationToken cancellation)
    {
        if ((await Current.ReadDefinitionAsync(cancellation).ConfigureAwait(false))?.Version == version)
        {
            await DefinitionTurns.ChangeOrWaitAsync(Whole, keys, () => RaiseFencesAsync(cancellation), cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Makes the stored definition binding. One with global indexes begins its migration first.</summary>
    /// <returns>The definition whose version all shards then have, or a later one; null if there is none.</returns>
    public async Task<StoredCollection?> RaiseFencesAsync(CancellationToken cancellation)
    {
        for (var attempts = Attempts(); ; await PauseAsync(attempts, cancellation).ConfigureAwait(false))
        {
            var definition = await Current.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
            if (definition is null || (definition.Layout != CollectionLayout.Global && await TrySendAsync(
                Unfenced, VersionFence.RaiseAll(keys.Name, definition.Version), cancellation).ConfigureAwait(false)
                is not null))
            {
                return definition;
            }

            // Usually the definition has changed meanwhile. But a recovery or a restore can also leave it behind.
            var highest = await Current.Whole.RowsAsync(new Scan(VersionFence.AllOf(keys.Name)), cancellation)
                .AggregateAsync(0L, (max, row) => Math.Max(max, VersionFence.VersionIn(row.Value.Span)), cancellation)
                .ConfigureAwait(false);
            await WriteDefinitionAsync(
                stored => stored?.Version < highest ? stored.WithVersionAbove(highest) : stored, cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <returns>Null if the request was rejected with <see cref="RejectReason.CollectionChanged"/>.</returns>
    public ValueTask<KvReply?> TrySendAsync(KvRequest request, CancellationToken cancellation) =>
        TrySendAsync(Whole, request, cancellation);

    public ValueTask<bool> IsBelowLookupsAsync(CancellationToken cancellation) =>
        _known.Level.IsKnownToBeBelowAsync(Whole, cancellation);

    /// <summary>Below <see cref="FeatureLevels.Lookups"/>, it sends the lookup's <see cref="LookupRange"/>.</summary>
    /// <returns>Null if the lookup was rejected with <see cref="RejectReason.CollectionChanged"/>, or is a count that
    /// the cluster cannot answer yet.</returns>
    public async ValueTask<LookedUp?> TryLookUpAsync(Lookup lookup, CancellationToken cancellation)
    {
        var isBelow = await IsBelowLookupsAsync(cancellation).ConfigureAwait(false);
        LookedUp? page = null;
        try
        {
            page = isBelow ? null : (LookedUp?)await TrySendAsync(Whole, lookup, cancellation).ConfigureAwait(false);
            if (page is not null && !HasAnsweredLookup)
            {
                _known.Level.IsReached = true;
            }
        }
        catch (KvRejectedException refusal) when (refusal.Reason == RejectReason.FeatureLevel)
        {
            _known.Level.Refused();
            isBelow = true;
        }

        if (isBelow && (lookup.Content != ScanContent.Count || lookup.Query.IsPlain)
            && await TrySendAsync(Whole, LookupRange.ScanOf(lookup), cancellation).ConfigureAwait(false) is { } scanned)
        {
            page = (LookedUp)LookupRange.ToLookedUp(lookup, scanned);
        }

        if (page is { Seen.IsEmpty: true } && Whole.Options.Session is not null)
        {
            // A linearizable lookup does not tell the shards' revisions, but the view's session has to cover them.
            var marks = new Scan(keys.Values) { Content = ScanContent.Keys, Limit = 1 };
            await Whole.SendAsync(marks, cancellation).ConfigureAwait(false);
        }

        return page;
    }

    /// <summary>The attempts of a call that others can make start again. They end at the view's timeout.</summary>
    public RetryLoop Attempts() => new(RetryPolicy.Default, Whole.Timeout);

    /// <exception cref="KvConflictException">The time is over.</exception>
    public Task PauseAsync(RetryLoop attempts, CancellationToken cancellation) => Task.Delay(
        attempts.NextPause() ?? throw new KvConflictException(
            $"Others kept changing the indexes of '{Name}', or kept putting values without them, until the timeout. "
            + "Try again."),
        cancellation);

    /// <param name="scan">A scan of <see cref="CollectionKeys.Values"/>.</param>
    public IAsyncEnumerable<ValueOfId> ValuesAsync(Scan scan, CancellationToken cancellation)
    {
        var start = new KeyPrefix(keys.Value([]));
        return Whole.RowsAsync(scan, cancellation)
            .Select(row => new ValueOfId(start.Remove(row.Key), StoredValue.Decode(row.Value)!, row.Revision));
    }

    public ValueTask<bool> HasValuesAsync(CancellationToken cancellation) => Whole
        .RowsAsync(new Scan(keys.Values) { Content = ScanContent.Keys, Limit = 1 }, cancellation)
        .AnyAsync(cancellation);

    /// <summary>Reads keys with one request, and yields what the store has for each.</summary>
    public async IAsyncEnumerable<Found?> GetManyAsync(
        IEnumerable<Key> wanted, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var get = new GetMany([.. wanted]) { NeedsNoSnapshot = true };
        var answer = get.Keys.IsEmpty ? null : await Whole.AskAsync(get, null, cancellation).ConfigureAwait(false);
        var replies = (answer as ManyAnswered)?.Replies ?? Enumerable.Repeat(answer!, get.Keys.Length);
        foreach (var (key, reply) in get.Keys.Zip(replies))
        {
            // A value that did not fit into the reply, or has failed otherwise, is read by itself.
            yield return reply.IsResult
                ? reply as Found
                : await Whole.ReadAsync(key, cancellation).ConfigureAwait(false);
        }
    }

    public void WriteDefinition(KvTransaction transaction, StoredCollection definition)
    {
        var bytes = definition.BeginMigration().WithVersionAbove(0).Encode();
        for (var copy = 0; copy < CollectionKeys.DefinitionCopies; copy++)
        {
            transaction.Write(keys.Definition(copy), bytes);
        }
    }

    private static async ValueTask<KvReply?> TrySendAsync(
        KvStore view, KvRequest request, CancellationToken cancellation)
    {
        try
        {
            return await view.SendAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (KvRejectedException refusal) when (refusal.Reason == RejectReason.CollectionChanged)
        {
            return null;
        }
    }

    private Task<StoredCollection?> WriteDefinitionAsync(
        Func<StoredCollection?, StoredCollection?> change, CancellationToken cancellation) => Whole.TransactAsync(
        async transaction =>
        {
            var stored = StoredCollection.Decode(await transaction.GetAsync(keys.Definition(0)).ConfigureAwait(false));
            if (change(stored)?.BeginMigration() is { } changed && !ReferenceEquals(changed, stored))
            {
                WriteDefinition(transaction, changed);
            }

            return stored;
        },
        cancellation);
}

/// <summary>A row of a collection's values.</summary>
internal readonly record struct ValueOfId(Key Id, StoredValue Stored, Revision Revision);
