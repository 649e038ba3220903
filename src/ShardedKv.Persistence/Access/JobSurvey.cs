using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Projections;
using ShardedKv.Persistence.Reminders;
using ShardedKv.Persistence.Repairs;
using static ShardedKv.Core.Health.HealthWords;

namespace ShardedKv.Persistence.Access;

/// <summary>The state of all queues and projections of a store, whoever runs them. Reading it writes nothing.</summary>
internal sealed record JobSurvey(
    IReadOnlyList<QueueFigures> Queues, IReadOnlyList<(string Journal, KvProjectionStatus Status)> Projections)
{
    /// <summary>A finding names so many queues or projections, and counts the others.</summary>
    private const int NamesMax = 5;

    /// <summary>The alert SkvRemindersOverdue has the same limit.</summary>
    private static readonly TimeSpan OverdueMax = TimeSpan.FromMinutes(1);

    /// <summary>A restart or a rollout of the application takes less than this.</summary>
    private static readonly TimeSpan UnattendedMax = TimeSpan.FromMinutes(1);

    /// <summary>A repair of a usual entity takes less than this.</summary>
    private static readonly TimeSpan HeldMax = TimeSpan.FromSeconds(5);

    /// <summary>Listing journals and queues reads every shard. So while they stay the same, it is done ever more
    /// seldom, down to once in this time.</summary>
    private static readonly TimeSpan ListingPauseMax = TimeSpan.FromMinutes(1);

    private static readonly Key Start = Key.Of((byte[])[.. ReservedKeys.Prefix, PersistenceKeys.Stored]);

    /// <summary>The entities that a repair holds, each with the time of the first survey that has found it so.</summary>
    private Dictionary<(string Journal, string Id), long> Held { get; init; } = [];

    /// <summary>The projections that no member has, each with the time of the first survey that has found it so.
    /// </summary>
    private Dictionary<string, long> Unattended { get; init; } = [];

    private long Now { get; init; }

    private Names? Listed { get; init; }

    /// <param name="earlier">The last survey, if there was one.</param>
    public static async Task<JobSurvey> ReadAsync(StoreCalls store, long now, JobSurvey? earlier = null)
    {
        Dictionary<string, long> unattended = [];
        Dictionary<(string, string), long> held = [];
        List<QueueFigures> queues = [];
        List<(string, KvProjectionStatus)> projections = [];
        var names = await ListAsync(store, now, earlier?.Listed).ConfigureAwait(false);
        foreach (var queue in names.Queues)
        {
            queues.Add(await new ReminderRows(store, new(queue)).MeasureAsync(now).ConfigureAwait(false));
        }

        foreach (var space in names.Journals)
        {
            if (await JournalBrowser.OpenAsync(store, space).ConfigureAwait(false) is { } journal)
            {
                await foreach (var id in OpenRepairs.HeldAsync(store, journal.Keys).ConfigureAwait(false))
                {
                    held[(space, id)] = earlier?.Held.GetValueOrDefault((space, id), now) ?? now;
                }

                var found = await journal.ProjectionsAsync(null).ToListAsync().ConfigureAwait(false);
                foreach (var status in found)
                {
                    projections.Add((space, status));
                    if (!await new ProjectionRows(store, new(space, status.Name)).IsPresentAsync(status.Version)
                        .ConfigureAwait(false))
                    {
                        var name = $"{space}/{status.Name}";
                        unattended[name] = earlier?.Unattended.GetValueOrDefault(name, now) ?? now;
                    }
                }
            }
        }

        return new(queues, projections) { Unattended = unattended, Held = held, Now = now, Listed = names };
    }

    /// <summary>They hold neither errors nor names of reminders or entities, because users without rights on keys can see
    /// them.</summary>
    public IReadOnlyList<HealthFinding> Findings() =>
    [
        .. About(
            "repair-unfinished", Warning, "entities of these journals cannot recover until their repair has ended",
            Held.Where(one => Now - one.Value >= HeldMax.Ticks).CountBy(one => one.Key.Journal)
                .Select(one => $"{one.Key} ({one.Value})"),
            "'skv data' names them. Unless a repair is still running, repeat it."),
        .. About(
            "projection-failing", Warning, "an error stops these projections or their rebuilds",
            NamesOf(status => status.Error is not null), "'skv projections' and the console's Jobs show the errors."),
        .. About(
            "projection-incomplete", Warning, "the read models of these projections may be incomplete",
            NamesOf(status => status.Warning is not null), "'skv projections' says why."),
        .. About(
            "projection-unattended", Warning, "no member runs these projections",
            Unattended.Where(one => Now - one.Value >= UnattendedMax.Ticks).Select(one => one.Key),
            "Their read models fall behind, and deleted events are kept for them. Start the application, or remove a "
            + "retired one with 'skv projection delete'."),
        .. About(
            "reminders-failed", Warning, "reminders have used up their attempts in these queues",
            Queues.Where(one => one.Failed > 0).Select(one => $"{one.Queue} ({one.Failed})"),
            "'skv reminders' shows the errors. Remove the cause, and run 'skv reminder retry'."),
        .. About(
            "reminders-overdue", Warning, "reminders are overdue in these queues",
            Queues.Where(one => one.Overdue > OverdueMax)
                .Select(one => $"{one.Queue} ({Time((long)one.Overdue.TotalMilliseconds)})"),
            "Check that a member delivers each queue, and see that member's log."),
        .. About(
            "reminders-paused", Note, "these queues of reminders are paused",
            Queues.Where(one => one.IsPaused).Select(one => one.Queue), "'skv reminder resume' lets one go on."),
    ];

    private static async Task<Names> ListAsync(StoreCalls store, long now, Names? earlier)
    {
        if (earlier is not null && now >= earlier.ReadAt
            && now - earlier.ReadAt < Math.Min(earlier.ReadAt - earlier.SameSince, ListingPauseMax.Ticks))
        {
            return earlier;
        }

        var spaces = await SpacesAsync(store, ReadTier.Eventual).ToListAsync().ConfigureAwait(false);
        var queues = spaces.Contains(ReminderKeys.Space)
            ? await ReminderRows.QueuesAsync(store, "", null).ToListAsync().ConfigureAwait(false)
            : [];
        var journals = spaces.FindAll(JournalSettings.IsName);
        var isSame = earlier?.Journals.SequenceEqual(journals) == true && earlier.Queues.SequenceEqual(queues);
        return new(journals, queues, ReadAt: now, SameSince: isSame ? earlier!.SameSince : now);
    }

    private static HealthFinding[] About(
        string code, string severity, string text, IEnumerable<string> names, string remedy)
    {
        var all = names.ToList();
        var others = all.Count > NamesMax ? $" and {all.Count - NamesMax} more" : "";
        var listed = string.Join(", ", all.Take(NamesMax));
        return all is [] ? [] : [Finding(code, severity, $"{text}: {listed}{others}", remedy)];
    }

    /// <summary>The names of the journals, and what stands in their place for reminders and collections.</summary>
    /// <remarks>It reads one key of each. Eventual reads wake no group of a store that has none of these.</remarks>
    public static async IAsyncEnumerable<string> SpacesAsync(StoreCalls store, ReadTier tier)
    {
        var scan = new Scan(KeyRange.Prefix(Start)) { Content = ScanContent.Keys, Tier = tier };
        while (await store.FirstAsync(scan).ConfigureAwait(false) is { Key: var key })
        {
            // A journal's name ends at its hash tag. The others are a dot and a letter, and need no tag after them.
            var rest = Encoding.UTF8.GetString(key.Span[Start.Span.Length..]);
            var (name, tagStart) = rest is ['.', var letter, ..] ? ($".{letter}", "") : (rest.Split('{')[0], "{");
            var end = Key.Of((byte[])[.. Start.Span, .. Encoding.UTF8.GetBytes(name + tagStart), byte.MaxValue]);
            scan = scan with { After = end > key ? end : key };
            yield return name;
        }
    }

    private IEnumerable<string> NamesOf(Func<KvProjectionStatus, bool> isListed) =>
        Projections.Where(one => isListed(one.Status)).Select(one => $"{one.Journal}/{one.Status.Name}");

    private sealed record Names(List<string> Journals, List<string> Queues, long ReadAt, long SameSince);
}
