using Akka.Actor;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Meta;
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

        // Any entity's head shows whether the cluster gives lives.
        await Repairs.EntityHold.ReadAsync(open.Store, journal.Keys.Of("-")).ConfigureAwait(false);
        return new OwnJournal(open.Store, journal, payloads, open.Store.Level.NewLife());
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
    /// <param name="life">What it gives every entity that it writes, which fences the actors that have recovered.
    /// </param>
    private sealed class OwnJournal(StoreCalls store, JournalAccess journal, Payloads payloads, long life) : ICopyTarget
    {
        public async Task WriteAsync(List<CopiedEvent> events)
        {
            var entities = events.Select(copied => copied.Id).Distinct().ToDictionary(id => id, journal.Keys.Of);
            var found = await store.GetManyAsync([.. entities.Values.Select(one => one.Head)]).ConfigureAwait(false);
            var heads = entities.Keys.Zip(found).ToDictionary(
                pair => pair.First,
                pair => EntityHead.Decode(pair.Second is null ? [] : pair.Second.Value.Span) ?? default);
            var (writes, size) = (new List<PreparedWrite>(), default(WriteSize));
            foreach (var run in RunsOf(events))
            {
                var entity = entities[run[0].Id];
                foreach (var plan in PlansOf(entity, run.ConvertAll(copied => payloads.ToStored(copied.WithTags()))))
                {
                    var (ended, known) = heads[entity.Id];
                    var write = await PreparedWrite
                        .OfEventsAsync(store, entity, plan, new Author(life, Ends: ended), known, isCopied: true)
                        .ConfigureAwait(false);
                    heads[entity.Id] = known < write.First ? new(life == 0 ? ended : life, write.Last) : throw InUse();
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

        private static KvPersistenceException InUse() =>
            new("An actor or another copy is writing to the target. Stop it, and run this copy again.");

        private async Task CommitAsync(List<PreparedWrite> writes)
        {
            var batch = new EntityBatch(Stamps.Next(), Random.Shared.NextInt64(), [.. writes.Select(one => one.Write)]);
            var reply = await EntityTransaction.RunAsync(
                store, batch, journal.Keys.Partitions[0].Layout, writes.ConvertAll(one => one.Entity.Partition.Layout))
                .ConfigureAwait(false);
            if (reply is not EntitiesWritten { Encoded.IsEmpty: true })
            {
                throw reply is EntitiesWritten
                    ? InUse()
                    : KvPersistenceException.Of("Cannot write to the store", reply);
            }
        }
    }
}
