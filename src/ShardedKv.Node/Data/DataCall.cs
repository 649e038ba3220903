using System.Globalization;
using System.Text.Json.Nodes;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Node.Data;

/// <summary>One request about a journal, a collection or a queue: its parameters, its caller's store and its progress.
/// </summary>
/// <remarks>The classes of this folder end a call that they refuse with a <see cref="RefusalException"/>.</remarks>
/// <param name="needed">The rights that the request needs on what it names.</param>
internal sealed class DataCall(RequestQuery query, Caller caller, KeyRights needed)
{
    private volatile RepairDocument _step = new() { Step = "working" };
    private long _done;

    /// <summary>The store as the caller may use it.</summary>
    public required StoreCalls Store { get; init; }

    /// <summary>The whole store. It is only for finding out what exists, of which the caller then sees its share.
    /// </summary>
    public required StoreCalls Unchecked { get; init; }

    /// <summary>Waits until the node has set memory aside for so many bytes of data and their copies.</summary>
    public required Func<long, ValueTask> ReserveAsync { get; init; }

    /// <summary>What the audit log is to say about the request.</summary>
    public JsonObject Audited { get; } = [];

    /// <summary>The restore point that is read. A confirmation names it, because a newer one may exist by then.
    /// </summary>
    public string? Point { get; set; }

    public Caller Caller => caller;

    public CancellationToken Cancellation => Store.Cancellation;

    public KvStore View => field ??= Store.Store.WithTimeout(Store.Timeout);

    public bool IsConfirmed => query.IsTrue(QueryNames.Confirm);

    public int Limit => (int?)query.NumberOf(QueryNames.Limit) ?? JournalRoutes.UsualRows;

    /// <summary>Any thread may read it.</summary>
    public RepairDocument Progress => new() { Step = _step.Step, Total = _step.Total, Done = Volatile.Read(ref _done) };

    /// <returns>Null if the parameter is absent or empty.</returns>
    public string? this[string name] => query.TextOf(name) is { Length: > 0 } text ? text : null;

    public static RefusalException Missing(string detail) => new(new(ProblemTypes.NoSuchData, detail));

    public static RefusalException Refused(string detail) => new(new(ProblemTypes.DataRefused, detail));

    public static string Quoted(string name) => $"'{QuotedText.Excerpt(name)}'";

    public static string Counted(long count, string one) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:n0} {one}{(count == 1 ? "" : "s")}");

    /// <summary>Unlike the indexer, it tells an empty text from an absent one.</summary>
    public string? TextOf(string name) => query.TextOf(name);

    public long? NumberOf(string name) => query.NumberOf(name);

    public bool IsTrue(string name) => query.IsTrue(name);

    public bool MayRead(DataPart part) => caller.Rights.On(part).HasFlag(KeyRights.Read);

    /// <summary>Ends the call with what it would do, unless the caller has confirmed that.</summary>
    /// <param name="revision">That of what the plan is about. If the confirmation passes another one back, the call is
    /// refused.</param>
    public void Confirm(string plan, long? revision = null)
    {
        if (!IsConfirmed)
        {
            throw new RefusalException(
                new(ProblemTypes.Unconfirmed, plan.Trim()) { At = Point, PlannedRevision = revision });
        }

        if (revision is not null && (NumberOf(QueryNames.Revision) ?? revision) != revision)
        {
            throw Refused(
                $"Nothing was changed, because its target has changed meanwhile. The plan is now: {plan.Trim()}");
        }
    }

    /// <param name="countsWrites">The step does not call <see cref="Advance"/>, so the keys that it writes are counted.
    /// </param>
    public void BeginStep(string step, long? total = null, bool countsWrites = true)
    {
        (Store.Store as DataStore)?.Wrote = countsWrites ? Advance : null;
        _step = new() { Step = step, Total = total };
        Volatile.Write(ref _done, 0);
    }

    public void Advance(long rows) => Interlocked.Add(ref _done, rows);

    /// <summary>The name of the journal that the request is about, once the caller's rights on it are checked.
    /// </summary>
    public string JournalName(string usual = JournalRoutes.UsualJournal) =>
        Allowed(DataPart.Journal(query.TextOf(QueryNames.Journal) ?? usual));

    public async Task<JournalBrowser> JournalAsync() =>
        JournalName() is var name && await JournalBrowser.OpenAsync(Store, name).ConfigureAwait(false) is { } journal
            ? journal
            : throw Missing($"The store has no journal named '{name}'.");

    /// <param name="usual">The name if the request has none.</param>
    public CollectionStore Collection(string usual = "") => new(
        View, new(TextKeys.Of(Allowed(DataPart.Collection(query.TextOf(QueryNames.Collection) ?? usual)))));

    public async Task<(CollectionStore Store, StoredCollection Definition)> CollectionAsync()
    {
        var store = Collection();
        return await store.ReadDefinitionAsync(Cancellation).ConfigureAwait(false)
            is { Layout: not CollectionLayout.Dropped } definition
            ? (store, definition)
            : throw Missing($"The store has no collection named {Quoted(store.Name)}.");
    }

    public ReminderKeys Queue() => new(Allowed(DataPart.Queue(this[QueryNames.Queue]!)));

    /// <summary>Ends the call unless the caller has the rights that it needs on this part.</summary>
    public void Demand(DataPart part)
    {
        if (Refusals.Of(caller, part, needed) is { } refusal)
        {
            throw new RefusalException(ReplyProblems.Of(refusal));
        }
    }

    private string Allowed(DataPart part)
    {
        Audited[part.Kind] = part.Name;
        Demand(part);
        return part.Name;
    }
}
