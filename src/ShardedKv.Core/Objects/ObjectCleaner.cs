using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Deletes the parts of objects that no key has any more, and of uploads that nobody goes on with.</summary>
/// <remarks>Whether a key has an object is asked of the key. So it does not matter how it was lost: deleted, replaced, expired, or restored from a backup. First the object is given up, which is
/// noted in its record, and fails where the key has changed since; whoever still uploads it finds the note. An hour later, which is for those who still read it, the parts are deleted, unless the key has the
/// object after all: a restore may bring the record before the key.</remarks>
internal static class ObjectCleaner
{
    private static readonly TimeSpan ForReaders = TimeSpan.FromHours(1);

    /// <summary>Looks at all objects once. What cannot be asked is left for the next time.</summary>
    /// <returns>How many were deleted.</returns>
    public static async Task<int> RunAsync(IKvStore store, CancellationToken cancellation)
    {
        var deleted = 0;
        var scan = new Scan(ObjectKeys.Records);
        while (await store.AskAsync(scan, null, cancellation).ConfigureAwait(false) is Scanned part)
        {
            deleted += part.Rows.IsEmpty ? 0 : await LookAsync(store, part.Rows, cancellation).ConfigureAwait(false);
            if (part.Next is null)
            {
                break;
            }

            scan = scan with { After = part.Next };
        }

        return deleted;
    }

    private static async Task<int> LookAsync(IKvStore store, ImmutableArray<ScannedRow> rows, CancellationToken cancellation)
    {
        var records = rows.Select(row => (Id: ObjectKeys.IdOf(row.Key), row.Value, Record: ObjectRecord.Decode(row.Value))).Where(row => row.Record is not null).ToArray();
        if (await GetAsync(records.Select(record => ObjectKeys.Alive(record.Id))).ConfigureAwait(false) is not { } alive
            || await GetAsync(records.Select(record => record.Record!.Value.Owner)).ConfigureAwait(false) is not { } owners)
        {
            return 0;
        }

        var deleted = 0;
        foreach (var (place, (id, value, record)) in records.Index())
        {
            if (alive[place] is not NotFound)
            {
                continue;
            }

            // An answer for many has no room for many large values.
            var owner = owners[place] is Rejected ? await store.AskAsync(new Get(record!.Value.Owner), null, cancellation).ConfigureAwait(false) : owners[place];
            if (owner is not (Found or NotFound))
            {
                continue;
            }

            switch (record!.Value.IsGivenUp, IsUsed: owner is Found found && ObjectHead.Of(found.Value)?.Id == id)
            {
                case (IsGivenUp: false, IsUsed: false):
                    await GiveUpAsync(store, id, value, record.Value, owner as Found, cancellation).ConfigureAwait(false);
                    break;
                case (IsGivenUp: true, IsUsed: false):
                    deleted += await DeleteAsync(store, id, cancellation).ConfigureAwait(false) ? 1 : 0;
                    break;
                case (IsGivenUp: true, IsUsed: true):
                    var live = (record.Value with { IsGivenUp = false }).Encode();
                    await store.AskAsync(new CompareAndSet(ObjectKeys.Record(id), new IfValue(value), live), null, cancellation).ConfigureAwait(false);
                    break;
            }
        }

        return deleted;

        async Task<ImmutableArray<KvReply>?> GetAsync(IEnumerable<Key> keys) => records.Length == 0 ? []
            : await store.AskAsync(new GetMany([.. keys]), null, cancellation).ConfigureAwait(false) is ManyAnswered many ? many.Replies
            : null;
    }

    /// <param name="found">What the key has instead; null: it is absent.</param>
    private static Task<KvReply> GiveUpAsync(IKvStore store, Guid id, ReadOnlyMemory<byte> value, ObjectRecord record, Found? found, CancellationToken cancellation) => store.AskAsync(
        new Transaction(
            [
                new Compare(ObjectKeys.Record(id), new IfValue(value)),
                new Compare(record.Owner, found is null ? new IfAbsent() : new IfRevision(found.Revision)),

                // An upload under the same name may have begun since the cleaner looked.
                new Compare(ObjectKeys.Alive(id), new IfAbsent()),
            ],
            [new Put(ObjectKeys.Record(id), (record with { IsGivenUp = true }).Encode()), new Put(ObjectKeys.Alive(id), default) { ExpiresAfter = ForReaders }],
            []),
        null,
        cancellation);

    private static async Task<bool> DeleteAsync(IKvStore store, Guid id, CancellationToken cancellation)
    {
        while (true)
        {
            if (await store.AskAsync(new Scan(ObjectKeys.Parts(id)) { Content = ScanContent.Keys }, null, cancellation).ConfigureAwait(false) is not Scanned parts)
            {
                return false;
            }

            if (parts.Rows.IsEmpty && parts.Next is null)
            {
                return await store.AskAsync(new Delete(ObjectKeys.Record(id)), null, cancellation).ConfigureAwait(false) is Done;
            }

            foreach (var some in parts.Rows.Chunk(ObjectParts.AtOnce))
            {
                var replies = await Task.WhenAll(some.Select(part => store.AskAsync(new Delete(part.Key), null, cancellation))).ConfigureAwait(false);
                if (replies.Any(reply => reply is not (Done or NotFound)))
                {
                    return false;
                }
            }
        }
    }
}
