using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Reminders;
using ShardedKv.Persistence.Repairs;

namespace ShardedKv.Node.Data;

/// <summary>Lists the journals, collections and queues that a caller may read. It reads a few keys of each.</summary>
internal sealed class DataOverview(DataCall call, DataSizes sizes)
{
    private const string Waiting =
        "Some values wait to be indexed by an application that has this index, and has registered the collection.";

    private readonly StoreCalls _store = call.Unchecked;
    private readonly string _prefix = call[QueryNames.Name] ?? call[QueryNames.Prefix] ?? "";
    private ILookup<string, CollectionNote>? _notes;

    /// <summary>In the order of their keys.</summary>
    public static IAsyncEnumerable<string> JournalsAsync(StoreCalls store) =>
        JobSurvey.SpacesAsync(store, ReadTier.Linearizable).Where(JournalSettings.IsName);

    public static IAsyncEnumerable<string> CollectionsAsync(StoreCalls store, string prefix, string? after)
    {
        var scan = new Scan(CollectionKeys.DefinitionsUnder(Encoding.UTF8.GetBytes(prefix)))
        {
            After = after is null ? null : new CollectionKeys(TextKeys.Of(after)).Definition(byte.MaxValue),
        };
        return store.PagesAsync(scan).SelectMany(rows => rows)
            .DistinctBy(row => CollectionKeys.NameInDefinition(row.Key))
            .Where(row => StoredCollection.Decode(row.Value)!.Layout != CollectionLayout.Dropped)
            .Select(row => CollectionKeys.NameInDefinition(row.Key)!)
            .Where(name => !name.StartsWith(HiddenModel.CollectionsStart, StringComparison.Ordinal));
    }

    public async Task<DataDocument> ReadAsync()
    {
        var (first, after) = call[QueryNames.After]?.Split('/', 2) switch
        {
            null => (0, null),
            [var kind, { Length: > 0 } name] when DataItemDocument.Kinds.IndexOf(kind) is >= 0 and var at => (at, name),
            _ => throw new ArgumentException($"{QueryNames.After} must be the `next` of a page."),
        };
        var parts = await DataItemDocument.Kinds.Index().Skip(first)
            .Where(kind => (call[QueryNames.Kind] ?? kind.Item) == kind.Item).ToAsyncEnumerable()
            .SelectMany(kind => PartsAsync(kind.Item, kind.Index == first ? after : null))
            .Where(part => (call[QueryNames.Name] ?? part.Name) == part.Name && call.MayRead(part))
            .Take(call.Limit + 1).ToListAsync().ConfigureAwait(false);
        return new()
        {
            Items = await parts.Take(call.Limit).ToAsyncEnumerable()
                .Select((DataPart part, CancellationToken _) => ItemOfAsync(part)).ToArrayAsync().ConfigureAwait(false),
            Next = parts.Count > call.Limit ? $"{parts[^2].Kind}/{parts[^2].Name}" : null,
        };
    }

    private static string? Joined(IEnumerable<string> sentences) =>
        string.Join(' ', sentences) is { Length: > 0 } text ? text : null;

    private IAsyncEnumerable<DataPart> PartsAsync(string kind, string? after) => kind switch
    {
        DataPart.JournalKind => JournalsAsync(_store).Order(StringComparer.Ordinal)
            .Where(name => name.StartsWith(_prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0)
            .Select(DataPart.Journal),
        DataPart.QueueKind => ReminderRows.QueuesAsync(_store, _prefix, after).Select(DataPart.Queue),
        _ => CollectionsAsync(_store, _prefix, after).Select(DataPart.Collection),
    };

    private async ValueTask<DataItemDocument> ItemOfAsync(DataPart part)
    {
        var item = sizes.ItemOf(part);
        if (part.Kind == DataPart.CollectionKind)
        {
            await AddIndexesAsync(item).ConfigureAwait(false);
        }
        else if (part.Kind == DataPart.JournalKind
            && await JournalBrowser.OpenAsync(_store, part.Name).ConfigureAwait(false) is { } journal)
        {
            var (index, _) = await IndexProgress.StateAsync(_store, journal.Keys).ConfigureAwait(false);
            item.Events = index.LastOffset - index.Jumps.Sum(jump => jump.To - jump.From);
            item.Projections = await ProjectionCalls.FirstAsync(journal, null, JournalRoutes.RowsMax)
                .ConfigureAwait(false);
            var held = await OpenRepairs.HeldAsync(_store, journal.Keys).ToListAsync().ConfigureAwait(false);
            item.Problem = held is []
                ? null
                : $"These entities cannot recover until their repair has ended: {QuotedText.Listed(held)}. Unless it is "
                    + "still running, repeat it.";
        }

        return item;
    }

    private async Task AddIndexesAsync(DataItemDocument item)
    {
        _notes ??= await CollectionNotes.AllAsync(_store.Store, ReadTier.Linearizable, call.Cancellation)
            .ToLookupAsync(one => one.Collection, one => one.Note).ConfigureAwait(false);
        var store = new CollectionStore(_store.Store, new(TextKeys.Of(item.Name)));
        if (await store.ReadDefinitionAsync(call.Cancellation).ConfigureAwait(false)
            is not { Layout: not CollectionLayout.Dropped } definition)
        {
            return;
        }

        var missing = new Dictionary<string, long>();
        foreach (var index in definition.Layout == CollectionLayout.Local ? definition.Indexes : [])
        {
            missing[index.Name] = await CoverageLookups.Lacking(
                store, index.HasNulls ? [index.Number, index.NumberOfNulls] : [index.Number])
                .CountAsync(call.Cancellation).ConfigureAwait(false);
        }

        string[] unfinished = definition.Layout == CollectionLayout.Dropping
            ? ["Unless it is still running, repeat 'skv collection drop'."]
            : [];
        item.Layout = definition.Layout.ToString().ToLowerInvariant();
        item.Problem = Joined(NotesOf("").Concat(unfinished));
        item.Indexes =
        [
            .. definition.Indexes.Select(index => new IndexDocument
            {
                Name = index.Name,
                Kind = index.Kind,
                Complete = index.IsComplete,
                Missing = missing.GetValueOrDefault(index.Name) is > 0 and var count ? count : null,
                Problem = Joined(NotesOf(index.Name)
                    .Concat(index.IsComplete && missing.GetValueOrDefault(index.Name) > 0 ? [Waiting] : [])),
            }),
        ];

        IEnumerable<string> NotesOf(string index) =>
            _notes[item.Name].Where(note => note.Index == index).Select(note => note.Text);
    }
}
