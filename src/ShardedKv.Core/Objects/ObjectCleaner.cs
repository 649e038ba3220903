using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Deletes the parts of objects that no key has any more, and of uploads that nobody goes on with.</summary>
/// <remarks>Whether a key has an object is asked of the key. So it does not matter how it was lost: deleted, replaced, expired, or restored from a backup. First the object is given up, which is
/// noted in its record, and fails where the key has changed since; whoever still uploads it finds the note. An hour later, which is for those who still read it, the parts are deleted, unless the key has the
/// object after all: a restore may bring the record before the key.
/// On full disks the hour is cut short (<see cref="CleaningPace"/>).</remarks>
internal static class ObjectCleaner
{
    private const int UrgentAtOnce = 8;

    /// <summary>Longer than an upload may take between its last look at the record and the write of its key.</summary>
    public static readonly TimeSpan ForUploader = TimeSpan.FromMinutes(6);

    private static readonly TimeSpan ForReaders = TimeSpan.FromHours(1);
    private static readonly TimeSpan ForReadersWhenUrgent = TimeSpan.FromSeconds(3);

    // The value of an object's "alive" row when its wait is not to be shortened again. Other such rows are empty.
    private static readonly byte[] Shortened = [1];

    /// <summary>Whether a put of this key and value is one of the small notes by which the cleaner gives an object up.
    /// </summary>
    public static bool IsNote(Key key, ReadOnlyMemory<byte> value) =>
        (ObjectKeys.IsRecord(key) && ObjectRecord.Decode(value) is { IsGivenUp: true })
        || (ObjectKeys.IsAlive(key) && value.Span.SequenceEqual(Shortened));

    /// <summary>Looks at all objects once. What cannot be asked is left for the next time.</summary>
    /// <returns>How many were deleted.</returns>
    public static async Task<int> RunAsync(
        IKvStore store, CancellationToken cancellation, CleaningPace pace = CleaningPace.Normal)
    {
        var deleted = 0;
        var scan = new Scan(ObjectKeys.Records);
        while (await store.AskAsync(scan, null, cancellation).ConfigureAwait(false) is Scanned part)
        {
            deleted += await LookAsync(store, part.Rows, pace, cancellation).ConfigureAwait(false);
            if (part.Next is null)
            {
                break;
            }

            scan = scan with { After = part.Next };
        }

        return deleted;
    }

    private static async Task<int> LookAsync(
        IKvStore store, ImmutableArray<ScannedRow> rows, CleaningPace pace, CancellationToken cancellation)
    {
        var records = rows.Select(row => (Id: ObjectKeys.IdOf(row.Key), row.Value, Record: ObjectRecord.Decode(row.Value))).Where(row => row.Record is not null).ToArray();
        if (await GetAsync(records.Select(record => ObjectKeys.Alive(record.Id))).ConfigureAwait(false) is not { } alive
            || await GetAsync(records.Select(record => record.Record!.Value.Owner)).ConfigureAwait(false) is not { } owners)
        {
            return 0;
        }

        var deleted = 0;
        var seen = records.Select((row, at) => new Seen(row.Id, row.Value, row.Record!.Value, alive[at], owners[at]));
        foreach (var some in seen.Chunk(pace == CleaningPace.Normal ? 1 : UrgentAtOnce))
        {
            var areGone = await Task.WhenAll(some.Select(one => StepAsync(store, one, pace, cancellation)))
                .ConfigureAwait(false);
            deleted += areGone.Count(isGone => isGone);
        }

        return deleted;

        async Task<ImmutableArray<KvReply>?> GetAsync(IEnumerable<Key> keys) => records.Length == 0 ? []
            : await store.AskAsync(new GetMany([.. keys]), null, cancellation).ConfigureAwait(false) is ManyAnswered many ? many.Replies
            : null;
    }

    /// <returns>True: the object is deleted.</returns>
    private static async Task<bool> StepAsync(
        IKvStore store, Seen seen, CleaningPace pace, CancellationToken cancellation)
    {
        if (WaitOf(seen, pace) is not { } wait)
        {
            return false;
        }

        // An answer for many has no room for many large values.
        var owner = seen.Owner is Rejected
            ? await store.AskAsync(new Get(seen.Record.Owner), null, cancellation).ConfigureAwait(false)
            : seen.Owner;
        if (owner is not (Found or NotFound))
        {
            return false;
        }

        var isUsed = owner is Found found && ObjectHead.Of(found.Value)?.Id == seen.Id;
        switch (IsDue: seen is { Record.IsGivenUp: true, Alive: NotFound }, isUsed)
        {
            case (IsDue: false, isUsed: false):
                var giveUp = GiveUp(seen, owner as Found, wait);
                await store.AskAsync(giveUp, null, cancellation).ConfigureAwait(false);
                return false;
            case (IsDue: true, isUsed: false):
                return await DeleteAsync(store, seen.Id, cancellation).ConfigureAwait(false);
            case (IsDue: true, isUsed: true):
                var live = (seen.Record with { IsGivenUp = false }).Encode();
                var keep = new CompareAndSet(ObjectKeys.Record(seen.Id), new IfValue(seen.Value), live);
                await store.AskAsync(keep, null, cancellation).ConfigureAwait(false);
                return false;
            default:
                return false;
        }
    }

    /// <returns>How long the parts stay if the object is given up now; null: the object is left alone.</returns>
    private static TimeSpan? WaitOf(Seen seen, CleaningPace pace) => (seen.Alive, pace) switch
    {
        (NotFound, CleaningPace.Normal) => ForReaders,
        (NotFound, _) => ForReadersWhenUrgent,
        (Found { Value.IsEmpty: true }, not CleaningPace.Normal) when seen.Record.IsGivenUp => ForReadersWhenUrgent,
        (Found { Value.IsEmpty: true }, CleaningPace.LastResort) => ForUploader,
        _ => null,
    };

    /// <param name="found">What the key has instead; null: it is absent.</param>
    private static Transaction GiveUp(Seen seen, Found? found, TimeSpan wait) => new(
        [
            new Compare(ObjectKeys.Record(seen.Id), new IfValue(seen.Value)),
            new Compare(seen.Record.Owner, IfStill(found)),

            // An upload under the same name may have begun since the cleaner looked.
            new Compare(ObjectKeys.Alive(seen.Id), IfStill(seen.Alive as Found)),
        ],
        [
            new Put(ObjectKeys.Record(seen.Id), (seen.Record with { IsGivenUp = true }).Encode()),
            new Put(ObjectKeys.Alive(seen.Id), wait == ForReaders ? default : Shortened.AsMemory()) { ExpiresAfter = wait },
        ],
        []);

    private static Condition IfStill(Found? found) => found is null ? new IfAbsent() : new IfRevision(found.Revision);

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

    /// <summary>An object's record, as bytes and decoded, with its "alive" row and its key as they were read.</summary>
    private sealed record Seen(Guid Id, ReadOnlyMemory<byte> Value, ObjectRecord Record, KvReply Alive, KvReply Owner);
}
