using ShardedKv.Persistence.Deletions;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Says what a replacement changes in an entity's stored records. The node cannot know what the application
/// can read, so it shows a mistyped name of a type or a member to the person who has made the edit.</summary>
internal static class EntityEdits
{
    private const int NamedMax = 5;

    /// <returns>Lines to end a message with. It is empty if no record with the same number differs.</returns>
    public static async Task<string> DescribeAsync(EntityErasure target, StagedExport export)
    {
        var (store, hold) = (target.Call.Store, target.Seen);
        if (hold.Head is not { } head)
        {
            return "";
        }

        var stored = Exports.RecordsAsync(store, hold.Entity, head.Highest, new KeptEvents(store, target.Keys))
            .GetAsyncEnumerator();
        await using var disposing = stored.ConfigureAwait(false);
        var hasStored = await stored.MoveNextAsync().ConfigureAwait(false);
        var (text, count, snapshot, isHidden) = ("", 0, 0L, false);
        await foreach (var line in export.RecordsAsync().ConfigureAwait(false))
        {
            while (hasStored && PlaceOf(stored.Current).CompareTo(PlaceOf(line)) < 0)
            {
                hasStored = await stored.MoveNextAsync().ConfigureAwait(false);
            }

            snapshot = line.Snapshot?.SequenceNr ?? snapshot;
            if (hasStored && PlaceOf(stored.Current) == PlaceOf(line)
                && ChangesOf(RecordOf(stored.Current), RecordOf(line)) is { Length: > 0 } changes)
            {
                isHidden |= line.Event?.SequenceNr <= snapshot;
                var name = $"{(line.Event is null ? "Snapshot" : "Event")} {RecordOf(line).SequenceNr}";
                text += ++count <= NamedMax ? $"\n{name} is edited:{changes}" : "";
            }
        }

        return text
            + (count > NamedMax ? $"\nIn all, {count:n0} records are edited." : "")
            + (isHidden
                ? $"\nThe actor recovers from snapshot {snapshot}, so it does not see an edit of the events up to that "
                    + "number. Make the same change in the snapshot, or the actor and its read models will disagree."
                : "");
    }

    private static ExportedEvent RecordOf(ExportLine line) => (line.Event ?? line.Snapshot)!;

    private static (bool IsEvent, long Number) PlaceOf(ExportLine line) =>
        (line.Event is not null, RecordOf(line).SequenceNr);

    private static string ChangesOf(ExportedEvent old, ExportedEvent next) =>
        ((old.SerializerId, old.Manifest) == (next.SerializerId, next.Manifest)
            ? ""
            : $"\n- Its type is {Quoted(next.Manifest)} instead of {Quoted(old.Manifest)}. If the application does not "
                + "know that type, the actor cannot recover.")
        + ((old.Tags ?? []).ToHashSet().SetEquals(next.Tags ?? [])
            ? ""
            : "\n- It has other tags, so other projections get it in a rebuild.")
        + (old.Bytes.Span.SequenceEqual(next.Bytes.Span) ? ""
            : JsonChanges.FaultOf(old.Bytes) is null && JsonChanges.FaultOf(next.Bytes) is null
                ? JsonChanges.Describe(old.Bytes, next.Bytes, onlyTypes: false)
            : "\n- It has other bytes.");
}
