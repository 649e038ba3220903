using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Carries out puts and deletes of a read model that were decided earlier: in the plan of a large event, or in
/// the hidden model of a rebuild. It needs none of the application's classes.</summary>
/// <remarks>The writes are consistent as a whole, but they can arrive in any order and in several transactions. So a
/// value takes a unique field from another one, which is going to change too. Repeating a write does no harm.</remarks>
/// <param name="source">If it is given, the writes have its keys, and go to the keys that readers see.</param>
internal sealed class DecidedWrites(KvStore store, HiddenModel? source, CancellationToken cancellation)
{
    private readonly Dictionary<Key, Route> _routes = [];

    /// <summary>Index entries are left out, because they follow from the values.</summary>
    public async Task WriteAsync(KvTransaction transaction, IEnumerable<KvWrite> writes)
    {
        _routes.Clear();
        List<Replacement> replacements = [];
        foreach (var write in writes)
        {
            var key = source?.Reveal(write.Key) ?? write.Key;
            if (CollectionKeys.NameInContent(key) is null)
            {
                transaction.Write(write is Put put
                    ? new Put(key, put.Value) { ExpiresAfter = put.ExpiresAfter }
                    : new Delete(key));
            }
            else if (IdIn(write.Key) is var (name, id))
            {
                var value = StoredValue.Decode((write as Put)?.Value);
                var route = await RouteAsync(name, value).ConfigureAwait(false);
                if (route.Definition is { } definition && value is not null)
                {
                    transaction.Uses(route.To.Keys.Name, later => route.To.RefreshAsync(definition.Version, later));
                }

                replacements.Add(new(route, id, value is null ? null : route.Convert(id, value)));
            }
        }

        await transaction.ReadAheadAsync(replacements.Where(one => one.NeedsOld).Select(one => one.Key))
            .ConfigureAwait(false);
        List<(Key Entry, Key Id)> released = [];
        foreach (var one in replacements)
        {
            var old = one.NeedsOld ? await transaction.GetAsync(one.Key).ConfigureAwait(false) : null;
            released.AddRange((StoredValue.Decode(old)?.Entries ?? []).Except(one.Next?.Entries ?? [])
                .Select(entry => (one.Route.To.Keys.Entry(entry.Span), one.Id)));
            transaction.Write(one.Key, one.Next?.Encode());
            foreach (var entry in one.Next?.Entries ?? [])
            {
                transaction.Write(one.Route.To.Keys.Entry(entry.Span), one.Id.Span.ToArray());
            }
        }

        await transaction.ReadAheadAsync(released.Select(one => one.Entry)).ConfigureAwait(false);
        foreach (var (entry, id) in released)
        {
            if (await transaction.GetAsync(entry).ConfigureAwait(false) is { } owner && Key.Of(owner) == id)
            {
                transaction.Write(entry, null);
            }
        }
    }

    /// <summary>Whether readers see a row of the hidden model already.</summary>
    public async ValueTask<bool> IsSameAsync(ScannedRow hidden, ScannedRow visible)
    {
        if (IdIn(hidden.Key) is not var (name, id))
        {
            return (hidden.ExpiresIn ?? visible.ExpiresIn) is null
                && hidden.Value.Span.SequenceEqual(visible.Value.Span);
        }

        var (value, seen) = (StoredValue.Decode(hidden.Value)!, StoredValue.Decode(visible.Value)!);
        return value.Payload.Span.SequenceEqual(seen.Payload.Span)
            && (await RouteAsync(name, value).ConfigureAwait(false)).Convert(id, value) is { } wanted
            && wanted.LocalEntries.SequenceEqual(seen.LocalEntries) && wanted.Entries.SequenceEqual(seen.Entries);
    }

    private static (Key Name, Key Id)? IdIn(Key key) => CollectionKeys.IsValue(key.Span, out var name, out var id)
        ? (Key.Of(name.ToArray()), Key.Of(key.Memory[^id.Length..]))
        : null;

    /// <param name="value">Null for a deletion, which needs no definition.</param>
    private async ValueTask<Route> RouteAsync(Key name, StoredValue? value)
    {
        if (_routes.TryGetValue(name, out var route) && (value is null || value.Version <= route.From?.Version))
        {
            return route;
        }

        var from = new CollectionStore(store, new(name));
        var isHidden = source is not null && name.Span.StartsWith(source.Names.Bytes.Span);
        var to = isHidden ? new(store, new(source!.Names.Remove(name))) : from;
        if (value is null)
        {
            return _routes[name] = new(to, null, null);
        }

        // This process may remember the hidden collection of an earlier rebuild.
        var origin = from.Remembered?.Version >= value.Version
            ? from.Remembered
            : await from.ReadDefinitionAsync(cancellation).ConfigureAwait(false);
        var definition = await to.DefinitionToWriteAsync(cancellation).ConfigureAwait(false);
        if (isHidden && definition is null or { IsDropped: true })
        {
            definition = await CreateAsync(to, origin!).ConfigureAwait(false);
        }

        return _routes[name] = new(to, origin, definition is { IsDropped: false } ? definition : null);
    }

    private async Task<StoredCollection> CreateAsync(CollectionStore to, StoredCollection like)
    {
        var isEmpty = !await to.HasValuesAsync(cancellation).ConfigureAwait(false);
        await to.ChangeAsync(
            stored => stored is null or { Layout: CollectionLayout.Dropped }
                ? like.Indexes.Aggregate(
                    (stored ?? new(1, [])) with { Layout = CollectionLayout.Local },
                    (next, index) => next.With(index.Name, index.Kind, isComplete: isEmpty))
                : stored,
            cancellation).ConfigureAwait(false);
        return to.Remembered is { IsDropped: false } created
            ? created
            : throw new KvConflictException(
                $"The collection '{to.Name}' is being dropped. If that was interrupted, drop it again to finish.");
    }

    /// <param name="From">The definition whose numbers the index entries of the decided values have.</param>
    /// <param name="Definition">That of <paramref name="To"/>. It is null if that collection has been dropped since.
    /// </param>
    private sealed record Route(CollectionStore To, StoredCollection? From, StoredCollection? Definition)
    {
        /// <summary>An index that was added since stays uncovered, as in a put of a program that lacks it.</summary>
        public StoredValue? Convert(Key id, StoredValue value)
        {
            List<IndexFields> known = [];
            foreach (var index in Definition?.Indexes ?? [])
            {
                if (From?.Find(index.Name) is { } own && own.Kind == index.Kind
                    && value.KnownIn(From, own, id) is { } fields)
                {
                    known.Add(fields with { Index = index });
                }
            }

            return Definition?.ValueOf(id, value.Payload, known);
        }
    }

    /// <param name="Next">Null deletes the value.</param>
    private sealed record Replacement(Route Route, Key Id, StoredValue? Next)
    {
        public Key Key { get; } = Route.To.Keys.Value(Id.Span);

        /// <summary>Only a put has its definition checked by the shard, and so can know that there is no global entry.
        /// </summary>
        public bool NeedsOld { get; } = Next is null || Route.Definition!.Indexes.Any(Route.Definition.IsGlobal);
    }
}
