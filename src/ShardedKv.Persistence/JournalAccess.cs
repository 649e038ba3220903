using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using ShardedKv.Actors.Stores;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Recoveries;
using ShardedKv.Persistence.Repairs;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence;

/// <summary>A journal whose store has been found and checked.</summary>
internal sealed record OpenJournal(StoreCalls Store, EntityWriter Entities, EventWriter Events, IndexInterest Interest);

/// <summary>What the plugins of one journal share in an actor system.</summary>
internal sealed class JournalAccess
{
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StartProbeTimeout = TimeSpan.FromSeconds(1);

    private readonly ActorSystem _system;
    private readonly CancellationToken _terminated;
    private readonly SeparateJournal? _separate;

    // Null if the application has supplied the journal's store.
    private readonly StoreComparison? _stores;
    private readonly Lock _lock = new();
    private Task<OpenJournal>? _opening;
    private Task? _listening;

    public JournalAccess(ActorSystem system, JournalSettings settings, string path)
    {
        (_system, Settings, Keys) = (system, settings, new JournalKeys(settings.Name, settings.Partitions));
        Recoveries = new ActorRecoveries(settings, Writes);
        _separate = HostedJournals.SeparateIn(system).FirstOrDefault(journal => journal.SettingsPath == path);
        if (_separate?.Store is null && !system.Settings.Setup.Get<KvPersistenceSetup>().HasValue)
        {
            _stores = StoreComparison.Get(system);
            _stores.UsesJournal(settings.Name);
        }

        var terminated = new CancellationTokenSource();
        _terminated = terminated.Token;
        system.WhenTerminated.ContinueWith(_ => terminated.Cancel(), TaskScheduler.Default);

        // Entities have stopped by then.
        Background = new BackgroundWork(system, CoordinatedShutdown.PhaseClusterShutdown, $"{path}.index");
    }

    /// <summary>Runs the indexer and the projections.</summary>
    public BackgroundWork Background { get; }

    public JournalSettings Settings { get; }

    public JournalKeys Keys { get; }

    /// <summary>Whether this process has started a projection of the journal.</summary>
    public Func<bool> HasProjection { get; set; } = () => false;

    /// <summary>The writes of events, by persistence ID.</summary>
    public KeyedQueue<string> Writes { get; } = new();

    /// <summary>The calls for snapshots, by persistence ID.</summary>
    public KeyedQueue<string> Snapshots { get; } = new();

    public ActorRecoveries Recoveries { get; }

    /// <summary>After a failure, the next call tries again.</summary>
    public Task<OpenJournal> OpenAsync()
    {
        Task<OpenJournal> opening;
        lock (_lock)
        {
            opening = _opening is null or { IsFaulted: true } ? _opening = Task.Run(PrepareAsync) : _opening;
        }

        return _stores is null || (opening.IsCompleted && _stores.IsClear) ? opening : CompareAsync(opening, _stores);
    }

    /// <summary>Opens the journal for a recovery. Before the process's first one, it begins to listen for repairs.
    /// </summary>
    public async Task<OpenJournal> OpenToRecoverAsync()
    {
        var open = await OpenAsync().ConfigureAwait(false);
        Task listening;
        lock (_lock)
        {
            listening = _listening is null or { IsFaulted: true }
                ? _listening = Task.Run(() => ListenAsync(open.Store))
                : _listening;
        }

        await listening.ConfigureAwait(false);
        return open;
    }

    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellation)
    {
        if ((_separate?.Store ?? StoreSearch.Find(_system, Settings.Start)) is not { } store)
        {
            return new(PersistenceHealthStatus.Unhealthy, StoreSearch.NoStore);
        }

        if (_opening is { Exception.InnerException: KvPersistenceException { IsTemporary: false } failure })
        {
            _ = OpenAsync();
            return new(PersistenceHealthStatus.Unhealthy, failure.Message, failure);
        }

        // The host stays ready, because the rest of the backup may come through its load balancer.
        if (KvReadiness.IsRestoring(store) && !KvReadiness.IsStarting(store))
        {
            return new(PersistenceHealthStatus.Degraded, "The journal waits for the restore of a backup.");
        }

        var replies = await Task.WhenAll(Keys.Partitions.Select(
            partition => store.AskAsync(new Get(partition.Tip), HealthTimeout, cancellation))).ConfigureAwait(false);
        var silent = replies.Count(reply => reply is not (Found or NotFound));
        var cause = replies.OfType<Unavailable>().FirstOrDefault() is { } first ? $": {first.Reason}" : ".";
        return silent == 0
            ? new(PersistenceHealthStatus.Healthy, "All partitions of the journal are available.")
            : new(
                silent < replies.Length ? PersistenceHealthStatus.Degraded : PersistenceHealthStatus.Unhealthy,
                $"{silent} of the journal's {replies.Length} partitions are unavailable{cause}");
    }

    /// <summary>Waits for a store that has never served, up to <see cref="JournalSettings.StartTimeout"/>, which
    /// begins anew while a restore runs. After that the usual timeout runs, and its failure says what the store waits
    /// for.</summary>
    /// <remarks>An answer ends the wait too, because a node that misses the leader of one group serves the others.
    /// </remarks>
    private async Task WaitForStartAsync(IKvStore store)
    {
        var (began, probe) = (Stopwatch.GetTimestamp(), new Get(Keys.Index.Layout));
        var retries = new RetryLoop(RetryPolicy.Default);
        while (KvReadiness.IsStarting(store))
        {
            if (KvReadiness.IsRestoring(store))
            {
                began = Stopwatch.GetTimestamp();
            }
            else if (Stopwatch.GetElapsedTime(began) >= Settings.StartTimeout)
            {
                return;
            }

            var reply = await store.AskAsync(probe, StartProbeTimeout, _terminated).ConfigureAwait(false);
            if (!StoreCalls.Policy.IsTemporary(reply))
            {
                return;
            }

            await retries.PauseAsync(reply, _terminated).ConfigureAwait(false);
        }
    }

    /// <summary>Entities of another store's members would recover without their events here.</summary>
    private static async Task<OpenJournal> CompareAsync(Task<OpenJournal> opening, StoreComparison stores)
    {
        await Task.WhenAny(opening, stores.Refused).ConfigureAwait(false);
        return await stores.RefusalAsync().ConfigureAwait(false) is { } refusal
            ? throw new KvPersistenceException($"The journal is not served: {refusal}.")
            : await opening.ConfigureAwait(false);
    }

    /// <summary>A member that cannot write must still recover its actors, so it stores its settings later.</summary>
    private async Task ConfigureKeepingAsync(StoreCalls store)
    {
        try
        {
            await new KeptEvents(store with { WaitsForSpace = false }, Keys).ConfigureAsync(Settings)
                .ConfigureAwait(false);
        }
        catch (KvPersistenceException refused) when (refused.Reply is ReadOnly)
        {
            Background.Run(async stop => await new KeptEvents(store.WithoutTimeout with { Cancellation = stop }, Keys)
                .ConfigureAsync(Settings).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
        }
    }

    private async Task ListenAsync(StoreCalls store)
    {
        var listener = new RepairListener(Keys.Index, Recoveries, Logging.GetLogger(_system, typeof(RepairListener)));
        await listener.JoinAsync(store).ConfigureAwait(false);
        Background.Run(stop => listener.RunAsync(store with { Cancellation = stop }));
    }

    private async Task<OpenJournal> PrepareAsync()
    {
        var found = _separate?.Store
            ?? await StoreSearch.WaitAsync(_system, Settings.Start, Settings.Timeout, _terminated)
                .ConfigureAwait(false);
        await WaitForStartAsync(found).ConfigureAwait(false);
        if (await SeparateJournalCheck.ProblemAsync(_system, Settings.Timeout, _terminated).ConfigureAwait(false)
            is { } problem)
        {
            throw new KvPersistenceException(problem);
        }

        var store = new StoreCalls(found, Settings.Timeout, _terminated) { WaitsForRestore = true };
        await JournalLayout.PrepareAsync(store, Keys, isSeparate: _separate is not null).ConfigureAwait(false);
        await ConfigureKeepingAsync(store).ConfigureAwait(false);
        var log = Logging.GetLogger(_system, typeof(Indexer));
        Background.Run(stop => Indexer.RunAsync(store with { Cancellation = stop }, Keys, Settings, log));
        var entities = new EntityWriter(store, Settings.Partitions);
        return new(store, entities, new EventWriter(store, entities, Keys, Settings), new(store, Keys.Index));
    }
}
