using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Persistence.Copying;

namespace ShardedKv.Persistence;

/// <summary>Copies events, tags and snapshots from one Akka.Persistence plugin to another.</summary>
public static class JournalCopy
{
    private const int IdsAtOnce = 8;

    /// <summary>Copies what the target lacks, and then reads everything back and compares it with the source.</summary>
    /// <remarks>
    /// <para>
    /// Run it again to resume after an interruption, or to add what has been written since. The source may be in use,
    /// except during the last run. No actor may write the copied IDs to the target meanwhile.
    /// </para>
    /// <para>
    /// If the source offers <c>CurrentAllEvents</c>, events of different IDs keep their order. Offsets are not kept.
    /// </para>
    /// </remarks>
    /// <param name="system">It needs the application's serializers, and must have no event adapters on the two journals.
    /// </param>
    /// <exception cref="ArgumentException">A plugin lacks a query, or has event adapters.</exception>
    /// <exception cref="KvPersistenceException">The target has other data than the source, or a plugin has failed.
    /// </exception>
    public static async Task<JournalCopyReport> RunAsync(
        ActorSystem system,
        PersistencePlugins source,
        PersistencePlugins target,
        JournalCopyOptions? options = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(target);
        options ??= new JournalCopyOptions();
        if (source.Journal == target.Journal || (source.SnapshotStore is not null && target.SnapshotStore is null))
        {
            throw new ArgumentException(
                "The target must be another journal than the source, and needs a snapshot store if the source has one.",
                nameof(target));
        }

        var from = new PluginClient(system, source, options, cancellation);
        var to = new PluginClient(system, target, options with { TagsOf = null }, cancellation);
        var writer = await CopyTargets.ForAsync(system, to).ConfigureAwait(false);
        var totals = new CopyTotals(options.Progress);
        if (source.ReadJournal is ICurrentAllEventsQuery all)
        {
            var events = all.CurrentAllEvents(Offset.NoOffset()).RunAsAsyncEnumerable(system);
            await new OrderedCopy(from, to, writer, totals).RunAsync(events, cancellation).ConfigureAwait(false);
        }

        var parallel = new ParallelOptions { MaxDegreeOfParallelism = IdsAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(
            IdsAsync(from, options.MorePersistenceIds),
            parallel,
            async (id, _) => await new EntityCopy(id, from, to, writer, totals).RunAsync().ConfigureAwait(false))
            .ConfigureAwait(false);
        await writer.FinishAsync().ConfigureAwait(false);
        return totals.Report;
    }

    private static async IAsyncEnumerable<string> IdsAsync(PluginClient source, IEnumerable<string> more)
    {
        var unlisted = more.ToHashSet(StringComparer.Ordinal);
        await foreach (var id in source.Ids.ConfigureAwait(false))
        {
            unlisted.Remove(id);
            yield return id;
        }

        foreach (var id in unlisted)
        {
            yield return id;
        }
    }
}
