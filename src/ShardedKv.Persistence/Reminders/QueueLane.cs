using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Reminders;

/// <summary>A position among the places of a queue, for either first attempts or retries.</summary>
/// <remarks>The lane of the retries rests until another lane meets one, so a queue without retries is listed once.
/// </remarks>
/// <param name="retries">The lane that it tells of the retries that it meets, if any.</param>
internal sealed class QueueLane(ReminderRows rows, bool isForRetries, QueueLane? retries = null)
{
    private const int PlacesAtOnce = 3 * ReminderRows.RowsAtOnce;

    /// <summary>The size of a page while the lane passes over the places of another.</summary>
    private const int PassedAtOnce = 1_000;

    /// <summary>A listing ends here, or each one could pass over the deleted places of all cancelled reminders.
    /// </summary>
    private const long LookAhead = 30 * TimeSpan.TicksPerSecond;

    private const long Never = long.MaxValue;

    private bool _isPassing;

    /// <summary>All earlier places of this lane have been taken.</summary>
    public Key Position { get; set; } = rows.Keys.Places[isForRetries ? Never : 0];

    public long Time => rows.Keys.TimeOfPlace(Position);

    /// <summary>Call it for the lane of the retries, with the position of the lane that tells it of them.</summary>
    public void RestIfPast(Key position) => Position = Position >= position ? rows.Keys.Places[Never] : Position;

    public void MoveBackTo(Key? place) => Position = place < Position ? place.Value : Position;

    /// <summary>Moves on by one page.</summary>
    /// <returns>Its own places that are due and not taken.</returns>
    public async Task<List<Key>> NextAsync(int room, long now, Func<Key, bool> isTaken)
    {
        var end = rows.Keys.Places[now + LookAhead];
        var limit = _isPassing ? PassedAtOnce : Math.Min(room, PlacesAtOnce);
        var page = await rows.Store.ExpectAsync<Scanned>(new Scan(new KeyRange(Position, end)) { Limit = limit })
            .ConfigureAwait(false);
        Position = page.Next is { } last ? KeyRange.Only(last).To!.Value : end;
        List<Key> due = [];
        _isPassing = false;
        foreach (var place in page.Rows.Select(row => row.Key))
        {
            if (ReminderKeys.IsRetry(place) && !isForRetries)
            {
                retries?.MoveBackTo(place);
            }

            if (due.Count == Math.Min(room, PlacesAtOnce) || rows.Keys.TimeOfPlace(place) > now)
            {
                Position = place;
                break;
            }

            if (ReminderKeys.IsRetry(place) == isForRetries && !isTaken(place))
            {
                due.Add(place);
            }
            else
            {
                _isPassing = true;
            }
        }

        return due;
    }
}
