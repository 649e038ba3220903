using Akka.Persistence;
using ShardedKv.Core.Values;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Copying;

/// <summary>Completes the copy of one persistence ID, and verifies it.</summary>
internal sealed class EntityCopy(
    string id, PluginClient source, PluginClient target, ICopyTarget writer, CopyTotals totals)
{
    private const int EventsAtOnce = 200;

    public async Task RunAsync()
    {
        var (oldest, highest) = await source.ReplayAsync(id, 1, long.MaxValue, 1).ConfigureAwait(false);
        var deletedTo = oldest is [var first, ..] ? first.SequenceNr - 1 : highest;
        var copied = await target.HighestAsync(id).ConfigureAwait(false);
        if (copied > highest)
        {
            throw Different($"it has events up to {copied}, and the source only up to {highest}");
        }

        copied = await CopyEventsAsync(copied, highest).ConfigureAwait(false);
        if (copied < highest && deletedTo == highest)
        {
            // The actor must go on after its deleted events. The journal protocol can set that number only by a write.
            await writer.WriteAsync([new CopiedEvent(new Persistent("deleted", highest, id, writerGuid: ""), [])]).ConfigureAwait(false);
        }

        await CopySnapshotsAsync().ConfigureAwait(false);
        if (deletedTo > 0)
        {
            await target.DeleteAsync(id, deletedTo).ConfigureAwait(false);
        }

        await VerifyEventsAsync(highest).ConfigureAwait(false);
        totals.Add(report => report with { VerifiedIds = report.VerifiedIds + 1 });
    }

    /// <returns>The highest number in the target.</returns>
    private async Task<long> CopyEventsAsync(long copied, long highest)
    {
        while (copied < highest && await source.ReadAsync(id, copied + 1, highest, EventsAtOnce).ConfigureAwait(false) is [.., var last] events)
        {
            await writer.WriteAsync(events).ConfigureAwait(false);
            totals.Add(report => report with { CopiedEvents = report.CopiedEvents + events.Count });
            copied = last.SequenceNr;
        }

        return copied;
    }

    private async Task CopySnapshotsAsync()
    {
        for (var to = long.MaxValue; await source.LoadAsync(id, to).ConfigureAwait(false) is { } snapshot; to = snapshot.Metadata.SequenceNr - 1)
        {
            if (!await IsInTargetAsync(snapshot).ConfigureAwait(false))
            {
                await target.SaveAsync(snapshot).ConfigureAwait(false);
                totals.Add(report => report with { CopiedSnapshots = report.CopiedSnapshots + 1 });
                if (!await IsInTargetAsync(snapshot).ConfigureAwait(false))
                {
                    throw Different($"snapshot {snapshot.Metadata.SequenceNr} was saved, but reads back differently");
                }
            }

            totals.Add(report => report with { VerifiedSnapshots = report.VerifiedSnapshots + 1 });
        }
    }

    private async Task<bool> IsInTargetAsync(SelectedSnapshot snapshot) =>
        await target.LoadAsync(id, snapshot.Metadata.SequenceNr).ConfigureAwait(false) is { } copy
        && copy.Metadata.SequenceNr == snapshot.Metadata.SequenceNr && AreSame(snapshot.Snapshot, copy.Snapshot);

    private async Task VerifyEventsAsync(long highest)
    {
        if (await target.HighestAsync(id).ConfigureAwait(false) is var reached && reached != highest)
        {
            throw Different($"its highest sequence number is {reached} instead of {highest}");
        }

        for (var from = 1L; from <= highest;)
        {
            var originals = await source.ReadAsync(id, from, highest, EventsAtOnce).ConfigureAwait(false);
            var copies = await target.ReadAsync(id, from, highest, EventsAtOnce).ConfigureAwait(false);
            for (var place = 0; place < Math.Max(originals.Count, copies.Count); place++)
            {
                if (DifferenceOf(originals.ElementAtOrDefault(place), copies.ElementAtOrDefault(place)) is { } difference)
                {
                    throw Different(difference);
                }
            }

            totals.Add(report => report with
            {
                VerifiedEvents = report.VerifiedEvents + originals.Count,
                VerifiedTags = report.VerifiedTags + originals.Sum(original => original.Tags.Length),
            });
            from = (originals is [.., var last] ? last.SequenceNr : highest) + 1;
        }
    }

    private static string? DifferenceOf(CopiedEvent? original, CopiedEvent? copy) =>
        copy is null || original?.SequenceNr < copy.SequenceNr ? $"it lacks event {original!.SequenceNr}"
        : original is null || original.SequenceNr > copy.SequenceNr
            ? $"it has event {copy.SequenceNr}, which the source lacks; if that has just been deleted, run the copy again"
        : !AreSame(original.Persistent.Payload, copy.Persistent.Payload) ? $"its event {copy.SequenceNr} has other content"
        : (original.Persistent.Manifest ?? "") != (copy.Persistent.Manifest ?? "") ? $"its event {copy.SequenceNr} has another manifest"
        : !original.Tags.SequenceEqual(copy.Tags) ? $"its event {copy.SequenceNr} has other tags"
        : null;

    private static bool AreSame(object one, object other) => one.GetType() == other.GetType()
        && (one.Equals(other)
            || ValueComparison.FirstDifference(one, other, Strictness.All, RoundTrip.AreSameActors) is null);

    private KvPersistenceException Different(string how) => new($"The target differs from the source for '{id}': {how}.");
}
