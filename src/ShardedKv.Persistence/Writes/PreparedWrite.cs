using Google.Protobuf;
using ShardedKv.Core.Entities;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>Who changes an entity. It becomes the same members of an <see cref="EntityWrite"/>.</summary>
internal readonly record struct Author(long Life, EntityFence? Fence = null, long? Ends = null)
{
    /// <param name="fence">Null for a sender that has not recovered the entity.</param>
    public static Author Of(EntityFence? fence) => new(fence?.Life ?? EntityLevel.RandomLife(), fence);

    public EntityWrite Write(EntityChange change, EntityKeys entity, EntityRow[] rows, long known) =>
        new(change, entity.IdBytes, rows) { Known = known, Life = Life, Fence = Fence, Ends = Ends };
}

/// <summary>A write of one entity whose large parts have been uploaded.</summary>
/// <param name="First">The number of its first event, or of its snapshot.</param>
internal sealed record PreparedWrite(EntityKeys Entity, EntityWrite Write, WriteSize Size, long First)
{
    public long Last => Write.Rows[^1].Number;

    /// <summary>Begins a sentence.</summary>
    public string Name => ToString() is var name ? char.ToUpperInvariant(name[0]) + name[1..] : "";

    /// <summary>Encodes rows of events, and uploads those that are blobs.</summary>
    /// <param name="known">See <see cref="EntityWrite.Known"/>.</param>
    public static async ValueTask<PreparedWrite> OfEventsAsync(
        StoreCalls store, EntityKeys entity, List<PlannedRow> plan, Author author, long known, bool isCopied = false)
    {
        var rows = new EntityRow[plan.Count];
        for (var place = 0; place < rows.Length; place++)
        {
            var (events, pointer, isBlob) = plan[place];
            var row = new EventRow { Stamp = pointer.Stamp, IsCopied = isCopied };
            await FillAsync(store, entity, row, events, isBlob).ConfigureAwait(false);
            rows[place] = new(pointer.LastSequenceNr, row.ToByteArray())
            {
                Pointer = pointer.ToByteArray(),
                Blob = row.Blob.Memory,
            };
        }

        var first = plan[0].Pointer.LastSequenceNr - plan[0].Pointer.Count + 1;
        return new(entity, author.Write(EntityChange.Events, entity, rows, known), WriteSize.Of(entity, plan), first);
    }

    /// <summary>Prepares a write that has no events.</summary>
    /// <param name="row">Null for a change that has none.</param>
    public static PreparedWrite Of(EntityChange change, EntityKeys entity, EntityRow? row, Author author, long known) =>
        new(
            entity,
            author.Write(change, entity, row is { } only ? [only] : [], known),
            WriteSize.Of(entity, row.GetValueOrDefault()),
            row?.Number ?? 0);

    /// <summary>Puts events into a row, or uploads them and has the row refer to them.</summary>
    public static async ValueTask FillAsync(
        StoreCalls store, EntityKeys entity, EventRow row, EventList events, bool isBlob)
    {
        if (isBlob)
        {
            row.Blob = await Blobs.UploadAsync(store, entity.Partition, events.ToByteArray()).ConfigureAwait(false);
        }
        else
        {
            row.Inline = events;
        }
    }

    public override string ToString() => Write.Change switch
    {
        EntityChange.Events => $"event {First} of '{Entity.Id}'",
        EntityChange.Snapshot => $"snapshot {First} of '{Entity.Id}'",
        _ => $"the head of '{Entity.Id}'",
    };
}
