using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Tells whether a projection has handled the events of one persistence ID up to a sequence number. It looks
/// only at that ID's slice, and not beyond that event.</summary>
internal sealed class EventWait(ProjectionRows rows, JournalKeys journal, EntityKeys entity, long sequenceNr)
{
    private const int PagesAtOnce = 4;

    /// <summary>The event has an offset up to this one.</summary>
    private long _end;

    /// <summary>The offset that the slice has to reach, and the revision of the definition for which that holds.
    /// </summary>
    private (long Offset, Revision Definition)? _target;

    /// <summary>Waits until the event has its offset.</summary>
    /// <exception cref="KvPersistenceException">The journal has no such event.</exception>
    public async Task BeginAsync(IndexInterest interest)
    {
        var read = await rows.Store.GetManyAsync([entity.Head, entity.Partition.Tip], needsSnapshot: false)
            .ConfigureAwait(false);
        if ((read[0] is { } head ? JournalKeys.NumberOf(head.Value.Span) : 0) is var highest && highest < sequenceNr)
        {
            throw new KvPersistenceException(
                $"The journal '{journal.Name}' has no event {sequenceNr} of '{entity.Id}', whose highest sequence "
                + $"number is {highest}. Wait only for an event that has been persisted, and name it by the actor's "
                + "PersistenceId and LastSequenceNr.");
        }

        var tip = read[1]?.Revision.Value ?? -1;
        _end = (await IndexProgress.UntilAsync(
            rows.Store, journal, state => state.Positions[entity.Partition.Number] > tip, interest)
            .ConfigureAwait(false)).LastOffset;
    }

    public int SliceIn(StoredProjection stored) => ProjectionKeys.SliceOf(entity.Id, stored.Row.Slices);

    /// <summary>Whether a write of the slice's signal shows the end of the wait, which saves a read.</summary>
    public bool IsEndedBy(KeyChange signal) => _target is var (offset, definition) && signal.Value is { } value
        && SignalRow.Parser.ParseFrom(value.Span) is var row && row.Definition == definition.Value && row.Offset >= offset;

    /// <returns>False too if the projection's row has changed since it was read.</returns>
    public async Task<bool> IsOverAsync(StoredProjection stored)
    {
        var read = await rows.Store.GetManyAsync([rows.Keys.Control, rows.Keys.Slice(SliceIn(stored)), rows.Keys.Gate])
            .ConfigureAwait(false);
        if (read[0]?.Revision != stored.Revision || stored.Row.IsClearing)
        {
            return false;
        }

        var reached = ProjectionRows.SliceIn(read[1]).Offset;
        if (ProjectionRows.GateIn(read[2]) is { } gate && gate.Applied < gate.Writes
            && gate.Event.PersistenceId == entity.Id && gate.Event.SequenceNr <= sequenceNr)
        {
            return false;
        }

        if (_target?.Definition != stored.Revision)
        {
            _target = (await OffsetAfterAsync(reached, stored).ConfigureAwait(false), stored.Revision);
        }

        var target = _target.Value.Offset;
        return reached >= target || ProjectionChanges.Covers(stored.Row.BeforeReslicing, entity.Id, target);
    }

    /// <summary>Searches from the newest page on, because callers wait for recent events.</summary>
    /// <returns>The offset of the ID's last event up to the wanted one, among those with the projection's tag. It is 0
    /// if there is none that the slice has yet to handle.</returns>
    private async Task<long> OffsetAfterAsync(long reached, StoredProjection stored) => reached >= _end ? 0
        : await rows.Store
            .PagesAsync(new Scan(IndexList.Of(journal, stored.Tag).Pages.Between(reached + 1, _end))
            {
                Descending = true,
                Limit = PagesAtOnce,
            })
            .SelectMany(pages => pages.SelectMany(
                page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers.Reverse()))
            .Where(one => one.PersistenceId == entity.Id && one.LastSequenceNr - one.Count < sequenceNr)
            .Select(one => one.LastOffset - Math.Max(0, one.LastSequenceNr - sequenceNr))
            .FirstOrDefaultAsync().ConfigureAwait(false);
}
