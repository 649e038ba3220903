using Akka.Actor;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Journal;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Copying;

/// <summary>Writes copied events so that the target's offsets have the order of the list.</summary>
internal interface ICopyTarget
{
    /// <param name="events">They follow the events that the target has of their IDs.</param>
    Task WriteAsync(List<CopiedEvent> events);

    /// <summary>Completes when everything that was written has its offset.</summary>
    Task FinishAsync();
}

internal static class CopyTargets
{
    public static async Task<ICopyTarget> ForAsync(ActorSystem system, PluginClient target)
    {
        var config = system.Settings.Config.GetConfig(target.Plugins.Journal);
        if (Type.GetType(config.GetString("class")) != typeof(KvJournal))
        {
            return new AnyPlugin(target);
        }

        var journal = ShardedKvPersistence.Get(system).JournalOf(config);
        var open = await journal.OpenAsync().ConfigureAwait(false);
        var payloads = new Payloads((ExtendedActorSystem)system, config.GetString("serializer"));
        await payloads.LearnLevelAsync(open.Store.Store, open.Store.Cancellation).ConfigureAwait(false);
        return new OwnJournal(open.Store, journal, payloads);
    }

    /// <summary>Divides events into runs of one persistence ID.</summary>
    private static IEnumerable<List<CopiedEvent>> RunsOf(List<CopiedEvent> events)
    {
        for (var (first, end) = (0, 1); first < events.Count; end++)
        {
            if (end == events.Count || events[end].Id != events[first].Id)
            {
                yield return events[first..end];
                first = end;
            }
        }
    }

    /// <summary>The journal protocol has no order across IDs, so each run waits for the one before.</summary>
    private sealed class AnyPlugin(PluginClient target) : ICopyTarget
    {
        public async Task WriteAsync(List<CopiedEvent> events)
        {
            foreach (var run in RunsOf(events))
            {
                await target.WriteAsync(run).ConfigureAwait(false);
            }
        }

        public Task FinishAsync() => Task.CompletedTask;
    }

    /// <summary>Writes many runs in one transaction across shards, and announces them all in the first partition's
    /// outbox, which keeps their order.</summary>
    private sealed class OwnJournal(StoreCalls store, JournalAccess journal, Payloads payloads) : ICopyTarget
    {
        public async Task WriteAsync(List<CopiedEvent> events)
        {
            var (writes, size) = (new List<PreparedWrite>(), default(TransactionSize));
            foreach (var run in RunsOf(events))
            {
                var entity = journal.Keys.Of(run[0].Id);
                foreach (var plan in PlansOf(entity, run.ConvertAll(copied => payloads.ToStored(copied.WithTags()))))
                {
                    var write = await PreparedWrite.OfAsync(store, entity, plan, isCopied: true).ConfigureAwait(false);
                    if (!(size + write.Size).Fits)
                    {
                        await CommitAsync(writes).ConfigureAwait(false);
                        (writes, size) = ([], default);
                    }

                    writes.Add(write);
                    size += write.Size;
                }
            }

            await CommitAsync(writes).ConfigureAwait(false);
        }

        public Task FinishAsync() => IndexProgress.CurrentAsync(store, journal.Keys);

        private List<List<PlannedRow>> PlansOf(EntityKeys entity, List<NumberedEvent> events) =>
            RowPlan.Of(entity, events, journal.Settings.InlineBytesMax) is { } plan ? [plan]
            : events.Count > 1 ? [.. PlansOf(entity, events[..(events.Count / 2)]), .. PlansOf(entity, events[(events.Count / 2)..])]
            : throw new KvPersistenceException(
                $"Event {events[0].SequenceNr} of '{entity.Id}' is larger than {RowPlan.WriteBytesMax >> 20} MiB.");

        private async Task CommitAsync(List<PreparedWrite> writes)
        {
            var firsts = writes.DistinctBy(write => write.Entity.Id).ToList();
            var found = await store.GetManyAsync([.. firsts.Select(write => write.Entity.Head)]).ConfigureAwait(false);
            var heads = firsts.Zip(found).ToDictionary(
                pair => pair.First.Entity.Id,
                pair => pair.Second is null ? default(long?) : JournalKeys.NumberOf(pair.Second.Value.Span));
            var transaction = new JournalTransaction(journal.Keys.Partitions[0]);
            writes.ForEach(write => transaction.Add(write, heads[write.Entity.Id]));
            var request = transaction.Build() with { Id = new RequestId(Guid.NewGuid()) };
            if (firsts.Exists(write => heads[write.Entity.Id] >= write.First)
                || (writes.Count > 0 && await store.ExpectAsync<TransactionDone>(request).ConfigureAwait(false) is { Conflict: not null }))
            {
                throw new KvPersistenceException(
                    "An actor or another copy is writing to the target. Stop it, and run this copy again.");
            }
        }
    }
}
